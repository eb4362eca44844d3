#include "api/request_input.h"

#include <algorithm>

#include "api/durations.h"
#include "api/numbers.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

FieldFault read_as(const as::Form& form, const JsonField& field) {
    form.target = field.text;
    return form.check != nullptr ? form.check(field.text) : std::nullopt;
}

FieldFault read_as(const as::Text& text, const JsonField& field) {
    if (field.kind != JsonField::Kind::text) return Unfit{"must be a string"};
    return read_as(as::Form{text.target, text.check}, field);
}

FieldFault read_as(const as::Flag& flag, const JsonField& field) {
    if (field.kind != JsonField::Kind::boolean) return Unfit{"must be true or false"};
    flag.target = field.raw == "true";
    return std::nullopt;
}

FieldFault read_as(const as::Number& number, const JsonField& field) {
    const auto value = parse_number(field.raw);
    if (!value) return Unfit{"must be a non-negative integer below 2^53"};
    number.target = *value;
    return std::nullopt;
}

FieldFault read_as(const as::Count& count, const JsonField& field) {
    count.target = parse_number(field.raw).value_or(0);
    if (count.target != 0 && count.target <= count.most) return std::nullopt;
    return Unfit{"must be an integer from 1 to " + std::to_string(count.most)};
}

FieldFault read_as(const as::Duration& duration, const JsonField& field) {
    const auto value = parse_duration(field.text);
    if (!value) return Unfit{"must be a duration such as \"15s\""};
    if (*value < duration.least || *value > duration.most) {
        return Unfit{"must be between " + format_duration(duration.least) + " and " +
                     format_duration(duration.most)};
    }
    duration.target = value->count();
    return std::nullopt;
}

FieldFault read_as(const as::Session& session, const JsonField& field) {
    session.target = parse_session_id(field.text).value_or(0);
    if (session.target == 0) return Unfit{"must be a session ID such as \"s123\""};
    return std::nullopt;
}

FieldFault read_as(const as::Metadata& metadata, const JsonField& field) {
    if (field.kind != JsonField::Kind::object) return Unfit{"must be an object"};
    if (field.raw.size() > statemachine::metadata_bytes_max)
        return Unfit{"must not be longer than 4096 bytes"};
    // It appears in lists that every client reads.
    if (!numbers_are_readable(field.raw))
        return Unfit{"contains a number that is out of range for other JSON parsers"};
    metadata.target = field.raw;
    return std::nullopt;
}

FieldFault read_as(const as::Custom& read, const JsonField& field) { return read(field); }

FieldFault read_as(const as::Array& array, const JsonField& field) {
    if (field.kind != JsonField::Kind::array) return Unfit{std::string(array.if_not_array)};
    const auto elements = parse_json_array(field.raw, array.most);
    if (!elements) return elements.error();
    if (elements->empty() && !array.may_be_empty) return Unfit{"must not be empty"};
    for (const JsonField& element : *elements) {
        if (auto fault = array.read_element(element)) return fault;
    }
    return std::nullopt;
}

FieldFault read_as(const as::Any&, const JsonField&) { return std::nullopt; }

std::optional<Problem> read_row(const BodyField& row, const JsonField& field) {
    auto fault = std::visit([&](const auto& value) { return read_as(value, field); }, row.value);
    if (!fault) return std::nullopt;
    if (const auto* unfit = std::get_if<Unfit>(&*fault)) return bad_field(row.name, unfit->why);
    return std::get<Problem>(*std::move(fault));
}

const BodyField* row_of(BodyTable table, std::string_view name) {
    const auto row = std::ranges::find(table, name, &BodyField::name);
    return row == table.end() ? nullptr : &*row;
}

Problem unknown_field(std::string_view name, BodyTable table, const BodyRules& rules) {
    std::string names;
    for (const BodyField& row : table) {
        if (row.presence != Presence::unlisted)
            names.append(names.empty() ? " " : ", ").append(row.name);
    }
    return bad_field(name, std::string(rules.if_unknown) + names);
}

}  // namespace

bool RequestReader::flag(std::string_view name) {
    const auto* value = parameters_.find(name);
    // Python writes True.
    if (value == nullptr || is_in_any_case(*value, "false")) return false;
    if (value->empty() || is_in_any_case(*value, "true")) return true;
    reject(name, "must be true or false");
    return false;
}

bool RequestReader::permission(std::string_view name) {
    const auto* given = parameters_.look_up(name);
    if (given == nullptr || !given->has_equals || !given->value.empty()) return flag(name);
    reject(name, "must be true or false, but the value after '=' is empty");
    return false;
}

std::optional<std::uint64_t> RequestReader::number(std::string_view name) {
    const auto* text = parameters_.find(name);
    if (text == nullptr) return std::nullopt;
    const auto value = parse_number(*text);
    if (!value) reject(name, "must be a non-negative integer below 2^53");
    return value;
}

std::optional<std::chrono::milliseconds> RequestReader::duration(std::string_view name,
                                                                 std::chrono::milliseconds least,
                                                                 std::chrono::milliseconds most) {
    const auto* text = parameters_.find(name);
    if (text == nullptr) return std::nullopt;
    const auto value = parse_duration(*text);
    if (!value) reject(name, "must be a duration such as 250ms, 15s or 2m");
    if (value && *value > most) reject(name, "must not be longer than " + format_duration(most));
    if (value && *value < least) reject(name, "must be at least " + format_duration(least));
    return value;
}

std::optional<std::string> RequestReader::text(std::string_view name, NameCheck check) {
    auto values = texts(name, check);
    if (values.empty()) return std::nullopt;
    return std::move(values.front());
}

std::optional<statemachine::SessionId> RequestReader::session(statemachine::SessionId least) {
    const auto* given = parameters_.find("session");
    if (given == nullptr) return std::nullopt;
    const auto id = parse_session_id(*given);
    if (!id || *id < least) reject("session", "must be a session ID such as s123");
    return id;
}

std::vector<std::string> RequestReader::texts(std::string_view name, NameCheck check) {
    auto values = parameters_.all(name);
    for (const std::string& value : values) {
        if (const auto invalid = check(value)) reject(name, invalid->why);
    }
    return values;
}

void RequestReader::reject(std::string_view name, std::string_view why) {
    if (!problem_) problem_ = bad_parameter(name, why);
}

const JsonField* find_field(const JsonFields& fields, std::string_view name) {
    const auto found = std::ranges::find(fields, name, &JsonField::name);
    return found == fields.end() ? nullptr : &*found;
}

Problem bad_field(std::string_view name, std::string_view why) {
    return {ProblemCode::malformed_body, std::string(name) + ": " + std::string(why)};
}

Result<JsonFields, Problem> read_body(std::string_view body, BodyTable table,
                                      const BodyRules& rules) {
    if (body.empty() && rules.may_be_empty) return JsonFields();
    auto fields = parse_body(body);
    if (!fields) return fields;
    if (auto problem = read_fields(*fields, table, rules)) return *std::move(problem);
    return fields;
}

Result<JsonFields, Problem> parse_body(std::string_view body) {
    auto fields = parse_json_object(body);
    if (!fields) return Problem{ProblemCode::malformed_body, "the body " + fields.error().why};
    return *std::move(fields);
}

std::optional<Problem> read_fields(const JsonFields& fields, BodyTable table,
                                   const BodyRules& rules) {
    if (rules.in_table_order) {
        if (auto problem = reject_unknown_fields(fields, table, rules)) return problem;
        return read_rows(fields, table);
    }
    for (const JsonField& field : fields) {
        const BodyField* row = row_of(table, field.name);
        if (row == nullptr) return unknown_field(field.name, table, rules);
        if (auto problem = read_row(*row, field)) return problem;
    }
    for (const BodyField& row : table) {
        if (row.presence == Presence::required && find_field(fields, row.name) == nullptr)
            return bad_field(row.name, "is required");
    }
    return std::nullopt;
}

std::optional<Problem> reject_unknown_fields(const JsonFields& fields, BodyTable table,
                                             const BodyRules& rules) {
    for (const JsonField& field : fields) {
        if (row_of(table, field.name) == nullptr) return unknown_field(field.name, table, rules);
    }
    return std::nullopt;
}

std::optional<Problem> read_rows(const JsonFields& fields, BodyTable rows) {
    for (const BodyField& row : rows) {
        if (const JsonField* field = find_field(fields, row.name)) {
            if (auto problem = read_row(row, *field)) return problem;
        } else if (row.presence == Presence::required) {
            return bad_field(row.name, "is required");
        }
    }
    return std::nullopt;
}

}  // namespace gavel::api
