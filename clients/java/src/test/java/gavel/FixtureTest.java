package gavel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import gavel.junit.GavelExtension;
import gavel.junit.TestMember;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(GavelExtension.class)
@Timeout(60)
class FixtureTest {
    record Database(String host, int port) {}

    @Test
    void bothParametersNameTheSameEmptyMember(Gavel gavel, TestMember member) {
        assertEquals(List.of(), gavel.entries(""));
        gavel.putJson("db", new Database("db-1", 5432));
        gavel.put("motd", "grün");
        Gavel other = Gavel.builder().ignoreEnvironment().endpoints(member.endpoint()).build();
        assertEquals(new Database("db-1", 5432), other.get("db").orElseThrow().json(Database.class));
        assertEquals(List.of(Json.TYPE, Text.TYPE), other.entries("").stream().map(Entry::contentType).toList());
    }

    @Test
    void aClosedMemberIsAnOutage(Gavel gavel, TestMember member) {
        assertEquals(List.of(), gavel.entries(""));
        member.close();
        assertThrows(UnavailableException.class, () -> gavel.lock("a", new LockOptions().timeout(Duration.ZERO)));
    }
}
