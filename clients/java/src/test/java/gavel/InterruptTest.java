package gavel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import gavel.junit.GavelExtension;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(GavelExtension.class)
@Timeout(60)
class InterruptTest {
    private static final LockOptions BRIEF =
            new LockOptions().holdAtMost(Duration.ofMillis(100)).onLost(OnLost.INTERRUPT);

    @Test
    void aLossInterruptsTheHolderAndCloseReportsIt(Gavel gavel) {
        InterruptedException interruption = assertThrows(InterruptedException.class, () -> {
            try (Lock lock = gavel.lock("a", BRIEF)) {
                Thread.sleep(Long.MAX_VALUE);
            }
        });
        assertInstanceOf(LockLostException.class, interruption.getSuppressed()[0]);
        assertEquals(0, gavel.inspectLock("a").holderCount());
    }

    @Test
    void theInterruptOfALossDoesNotOutliveTheLock(Gavel gavel) {
        Lock lock = gavel.lock("a", BRIEF);
        lock.whenLost().join();
        assertFalse(lock.isHeld());
        assertThrows(CancelledException.class, () -> gavel.get("a"));
        assertThrows(LockLostException.class, lock::close);
        assertFalse(Thread.interrupted());
        lock.close();
    }

    @Test
    void aRunThatALossInterruptsThrowsTheLoss(Gavel gavel) {
        assertThrows(LockLostException.class,
                () -> gavel.runOnce("a", Once.label("1"), BRIEF, run -> Thread.sleep(Long.MAX_VALUE)));
    }

    @Test
    void anInterruptedThreadReleasesItsLockAndStaysInterrupted(Gavel gavel) {
        try (Lock lock = gavel.lock("a")) {
            Thread.currentThread().interrupt();
        }
        assertTrue(Thread.interrupted());
        assertEquals(0, gavel.inspectLock("a").holderCount());
    }

    @Test
    void aClosedSessionKeepsItsLockUntilTheHolderHasStopped(Gavel gavel) {
        Session session = gavel.session();
        Lock lock = gavel.lock("a", new LockOptions().session(session).onLost(OnLost.INTERRUPT));
        session.close();
        assertTrue(Thread.interrupted());
        assertEquals(1, gavel.inspectLock("a").holderCount());
        assertThrows(LockLostException.class, lock::close);
        GavelException gone = assertThrows(GavelException.class,
                () -> gavel.put("a", "", new WriteOptions().session(session)));
        assertEquals("session-not-found", gone.code());
    }

    @Test
    void closingALostLockKeepsTheInterruptOfAnotherLostLock(Gavel gavel) {
        LockOptions options = new LockOptions().onLost(OnLost.INTERRUPT);
        Lock outer = gavel.lock("outer", options);
        Lock inner = gavel.lock("inner", options);
        outer.session().close();
        inner.session().close();
        assertThrows(LockLostException.class, inner::close);
        assertTrue(Thread.currentThread().isInterrupted());
        assertThrows(LockLostException.class, outer::close);
        assertFalse(Thread.interrupted());
    }

    @Test
    void aLimitedHoldCannotShareASession(Gavel gavel) {
        try (Session session = gavel.session()) {
            assertThrows(IllegalArgumentException.class, () -> gavel.lock("a", BRIEF.session(session)));
        }
    }
}
