#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "api/call.h"
#include "api/json/json.h"
#include "api/names.h"
#include "api/problem.h"
#include "base/result.h"
#include "statemachine/types.h"

// This file reads and validates the input of a handler: its query parameters and its JSON body.
namespace gavel::api {

// Reads the query parameters of a request. It keeps the first problem and returns a default in
// place of an invalid value, so a handler can read everything and check once.
class RequestReader {
public:
    explicit RequestReader(const Parameters& parameters) : parameters_(parameters) {}
    explicit RequestReader(const Call& call) : RequestReader(call.parameters) {}

    // A flag without a value is true.
    bool flag(std::string_view name);
    // This is a flag that allows something dangerous. "name=" does not set it, because that is what
    // a shell makes of an unset variable.
    bool permission(std::string_view name);
    // These return nothing if the parameter is absent.
    std::optional<std::uint64_t> number(std::string_view name);
    std::optional<std::chrono::milliseconds> duration(std::string_view name,
                                                      std::chrono::milliseconds least,
                                                      std::chrono::milliseconds most);
    std::optional<std::string> text(std::string_view name, NameCheck check);
    // A `least` of 0 admits "s0", which names no session.
    std::optional<statemachine::SessionId> session(statemachine::SessionId least = 1);
    // Returns all values of a repeatable parameter.
    std::vector<std::string> texts(std::string_view name, NameCheck check);

    // Returns what another parser has read from the request, such as a header or the body.
    template <class T>
    T take(Result<T, Problem>&& result) {
        if (result) return *std::move(result);
        if (!problem_) problem_ = result.error();
        return T{};
    }
    void reject(std::string_view name, std::string_view why);

    const std::optional<Problem>& problem() const { return problem_; }
    // Returns the first problem, or else the value.
    template <class T>
    Result<T, Problem> result(T value) const {
        if (problem_) return *problem_;
        return value;
    }

private:
    const Parameters& parameters_;
    std::optional<Problem> problem_;
};

using JsonFields = std::vector<JsonField>;

// Returns null if the object has no such field.
const JsonField* find_field(const JsonFields& fields, std::string_view name);
Problem bad_field(std::string_view name, std::string_view why);

// Says why a field's value is invalid. The parser puts the field's name before an Unfit, and
// returns a Problem as it is.
using FieldFault = std::optional<std::variant<Unfit, Problem>>;

// Each of these types says how the value of a field is validated, and where it is stored. The
// target of an absent field keeps its value.
namespace as {

struct Text {
    std::string& target;
    NameCheck check{};
};
// This is like Text, but `check` also words the error for another type, which it sees as "".
struct Form {
    std::string& target;
    NameCheck check;
};
struct Flag {
    bool& target;
};
struct Number {
    std::uint64_t& target;
};
// This is a number from 1 to `most`.
struct Count {
    std::uint64_t& target;
    std::uint64_t most;
};
struct Duration {
    statemachine::DurationMs& target;
    std::chrono::milliseconds least;
    std::chrono::milliseconds most;
};
struct Session {
    statemachine::SessionId& target;
};
// This is a JSON object, which is stored as it was written.
struct Metadata {
    std::string& target;
};
using Custom = std::function<FieldFault(const JsonField& value)>;
struct Array {
    std::size_t most;
    Custom read_element;
    bool may_be_empty = true;
    std::string_view if_not_array = "must be an array";
};
// The field is allowed, but the table does not read it.
struct Any {};

}  // namespace as

// An unlisted field is accepted, but the error for an unknown field does not suggest it.
enum class Presence : std::uint8_t { optional, required, unlisted };

// One row of the table that describes a JSON object. A field without a row is an error.
struct BodyField {
    std::string_view name;
    std::variant<as::Text, as::Form, as::Flag, as::Number, as::Count, as::Duration, as::Session,
                 as::Metadata, as::Custom, as::Array, as::Any>
        value;
    Presence presence{};
};
using BodyTable = std::span<const BodyField>;

struct BodyRules {
    bool may_be_empty{};  // A request without a body then counts as "{}".
    // By default, fields are read as they were sent, and a missing one is reported last. With this,
    // an unknown field is reported first, and the others are read in the order of the table.
    bool in_table_order{};
    std::string_view if_unknown = "unknown field; valid fields:";  // The valid names follow.
};

// Reads the body into the targets of the table, and returns its fields or the first problem.
Result<JsonFields, Problem> read_body(std::string_view body, BodyTable table,
                                      const BodyRules& rules = {});

// These are the steps of read_body(), for a nested object or one that needs a check in between.
Result<JsonFields, Problem> parse_body(std::string_view body);
std::optional<Problem> read_fields(const JsonFields& fields, BodyTable table,
                                   const BodyRules& rules = {});
std::optional<Problem> reject_unknown_fields(const JsonFields& fields, BodyTable table,
                                             const BodyRules& rules = {});
// Reads only the fields of these rows, in their order.
std::optional<Problem> read_rows(const JsonFields& fields, BodyTable rows);

}  // namespace gavel::api
