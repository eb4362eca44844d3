#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/json/json.h"

// JSON as Go reads and writes it.
namespace gavel::api::consul {

// An object whose names count in any case, and in which null stands for nothing. It keeps the first
// fault, so a reader takes all fields and then asks once. The text must outlive it.
class GoObject {
public:
    // `type` and `path` are what Go's errors call the object and the way to its fields.
    GoObject(std::string_view json, std::string_view type, std::string path);

    const std::optional<std::string>& fault() const { return fault_; }
    void fail(std::string why);
    void allow_only(std::initializer_list<std::string_view> names);

    bool mentions(std::string_view name) const;  // Null counts.
    const JsonField* find(std::string_view name) const;

    std::optional<std::string> text(std::string_view name);
    std::uint64_t number(std::string_view name);
    bool flag(std::string_view name);
    // `type`: of an element.
    std::vector<JsonField> list(std::string_view name, JsonField::Kind kind, std::string_view type);
    std::string_view object(std::string_view name);  // Empty: there is none.

private:
    const JsonField* typed(std::string_view name, JsonField::Kind kind, std::string_view type);
    void mismatch(std::string_view found, std::string_view name, std::string_view type);

    std::string path_;
    std::vector<JsonField> fields_;
    std::optional<std::string> fault_;
};

// None: it is JSON that begins with that bracket, or null.
std::optional<std::string> go_fault_of(std::string_view json, char bracket, std::string_view type);
bool is_json_null(std::string_view json);

// At most, of a text in an answer.
std::size_t written_bytes(std::string_view text);

// Go escapes what could end a script or a line in a web page, and indents by four blanks.
std::string as_go_writes(std::string_view json, bool is_pretty);

}  // namespace gavel::api::consul
