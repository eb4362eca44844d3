package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;

/** All keys with a prefix at one revision. */
record Listing(long revision, List<Entry> entries) {
    /** Only the first request has the query of a point, because an age or a tag could mean another revision later. */
    static Listing read(Function<String, JsonNode> fetch, String prefix, String point) {
        String target = "/v1/config?prefix=" + Text.quote(prefix) + "&values=base64&limit=1000";
        List<Entry> entries = new ArrayList<>();
        for (JsonNode page = fetch.apply(target + point); ; page = fetch.apply(target + cursorAfter(page))) {
            page.path("items").forEach(item -> entries.add(Entry.of(item)));
            if (cursorAfter(page).isEmpty()) {
                return new Listing(page.path("revision").asLong(), Collections.unmodifiableList(entries));
            }
        }
    }

    /** Returns the query for the next page, or an empty text after the last one. */
    static String cursorAfter(JsonNode page) {
        return page.hasNonNull("next_cursor") ? "&cursor=" + Text.quote(page.path("next_cursor").asText()) : "";
    }
}
