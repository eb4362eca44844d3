package gavel;

/** Selects one key, or the keys with a prefix. */
record Filter(String name, boolean isKey) {
    String query() {
        return (isKey ? "key=" : "prefix=") + Text.quote(name);
    }

    boolean matches(String key) {
        return isKey ? key.equals(name) : key.startsWith(name);
    }
}
