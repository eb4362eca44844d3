#pragma once

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/json/json.h"
#include "api/names.h"
#include "base/result.h"

// These classes and functions read and write text and JSON as Go does. Consul's clients send these
// forms and match on these errors.
namespace gavel::api::consul {

// Accepts texts such as "1m30s", "2.978867292s", "-1h" and "0".
Result<std::chrono::nanoseconds, Unfit> parse_go_duration(std::string_view text);
// Returns a text such as "10s" or "24h0m0s".
std::string format_go_duration(std::chrono::seconds duration);

// Accepts only digits, up to 2^64 - 1.
Result<std::uint64_t, Unfit> parse_go_number(std::string_view text);

// Puts the text in double quotes, and escapes quotes, backslashes and unprintable characters.
std::string go_quoted(std::string_view text);
// Returns whether UTF-8 text has no control, format or private-use characters, and no spaces
// outside ASCII.
bool is_printable(std::string_view text);

// A JSON object with case-insensitive names, in which null means absent. It keeps the first error,
// so a parser can read all fields and check once. The text must outlive it.
class GoObject {
public:
    // Go's error messages use `type` for the object, and `path` as the prefix of its fields.
    GoObject(std::string_view json, std::string_view type, std::string path);

    const std::optional<std::string>& error() const { return error_; }
    void fail(std::string message);
    void allow_only(std::initializer_list<std::string_view> names);

    bool contains(std::string_view name) const;  // This includes a field whose value is null.
    const JsonField* find(std::string_view name) const;

    std::optional<std::string> text(std::string_view name);
    std::uint64_t number(std::string_view name);
    bool flag(std::string_view name);
    // `type` is the Go type of an element.
    std::vector<JsonField> list(std::string_view name, JsonField::Kind kind, std::string_view type);
    // Returns an empty view if the field is absent.
    std::string_view object(std::string_view name);

private:
    const JsonField* find_typed(std::string_view name, JsonField::Kind kind, std::string_view type);
    void fail_type_mismatch(std::string_view found, std::string_view name, std::string_view type);

    std::string path_;
    std::vector<JsonField> fields_;
    std::optional<std::string> error_;
};

// Returns Go's error unless the text is null or valid JSON that starts with `bracket`.
std::optional<std::string> go_json_error(std::string_view json, char bracket,
                                         std::string_view type);
bool is_json_null(std::string_view json);

// Returns an upper bound for the size of the text after escaping.
std::size_t escaped_size(std::string_view text);

// Go escapes characters that could end a script or a line in a web page, and indents by four
// spaces.
std::string format_like_go(std::string_view json, bool is_pretty);

}  // namespace gavel::api::consul
