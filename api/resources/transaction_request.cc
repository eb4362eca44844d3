#include "api/resources/transaction_request.h"

#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "api/json/json.h"
#include "api/json/schema_book.h"
#include "api/names.h"
#include "api/request_input.h"
#include "base/base64.h"
#include "base/exhaustive.h"
#include "base/value_syntax.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

using statemachine::Compare;
using statemachine::Operation;
using Kind = JsonField::Kind;

constexpr std::size_t parts_max = statemachine::transaction_parts_max;

constexpr BodyRules in_table_order{.in_table_order = true};

// Passes the fields of a nested object to `read`. An error begins with the path of the object.
template <class Read>
std::optional<Problem> read_object(const std::string& path, const JsonField& object, Read read) {
    if (object.kind != Kind::object) return bad_field(path, "must be an object");
    const auto fields = parse_json_object(object.raw);
    if (!fields) return bad_field(path, fields.error().why);
    FieldFault fault = read(*fields);
    if (!fault) return std::nullopt;
    if (const auto* unfit = std::get_if<Unfit>(&*fault)) return bad_field(path, unfit->why);
    Problem problem = std::get<Problem>(*std::move(fault));
    problem.detail.insert(0, path + '.');
    return problem;
}

struct Value {
    Bytes bytes{};
    std::string content_type{};
    bool has_stated_type{};
    bool is_json_text{};  // As it stands in the body.
    bool is_encoded{};

    // A list shows both text and a JSON string like this.
    bool is_untyped_string() const { return !has_stated_type && !is_json_text && !is_encoded; }
};

Compare::Kind comparison_with(const Value& value) {
    if (value.is_json_text) return Compare::Kind::json;
    return value.is_untyped_string() ? Compare::Kind::string : Compare::Kind::value;
}

std::optional<Unfit> check_encoding(std::string_view encoding) {
    if (encoding == "base64") return std::nullopt;
    return Unfit{"must be \"base64\" or omitted"};
}

// The fields value, encoding and content_type: as in lists, where JSON stands as JSON, other UTF-8
// as a text and the rest in base64.
FieldFault read_value(const JsonField& value, const JsonFields& siblings, bool expects_json,
                      Value& read) {
    std::string encoding;
    const BodyField rows[] = {
        {"content_type", as::Text{read.content_type, check_content_type}},
        {"encoding", as::Form{encoding, check_encoding}},
    };
    if (auto problem = read_rows(siblings, rows)) return problem;
    read.has_stated_type = !read.content_type.empty();
    read.is_encoded = !encoding.empty();
    const bool says_json = is_json_type(read.content_type);
    if (read.is_encoded) {
        auto bytes = value.kind == Kind::text ? decode_base64(value.text) : std::nullopt;
        if (!bytes) return Unfit{"must be valid base64"};
        if (const auto invalid = says_json ? check_json(*bytes) : std::nullopt) {
            return Problem{ProblemCode::value_not_json,
                           "value: the content type is JSON, but the value " + invalid->why};
        }
        if (read.content_type.empty()) read.content_type = "application/octet-stream";
        read.bytes = Bytes(*std::move(bytes));
    } else if (says_json ||
               (read.content_type.empty() && (expects_json || value.kind != Kind::text))) {
        if (read.content_type.empty()) read.content_type = "application/json";
        read.is_json_text = true;
        read.bytes = Bytes(value.raw);
    } else if (value.kind == Kind::text) {
        if (read.content_type.empty()) read.content_type = "text/plain; charset=utf-8";
        read.bytes = Bytes(value.text);
    } else {
        return Unfit{"must be a string unless content_type declares JSON"};
    }
    if (read.bytes.size() > statemachine::value_bytes_max)
        return Problem{ProblemCode::body_too_large, "value: must not exceed 1 MiB"};
    return std::nullopt;
}

class Parser {
public:
    explicit Parser(core::Gateway::Schemas schemas) : schemas_(std::move(schemas)) {}

    Result<TransactionRequest, Problem> parse(std::string_view body) {
        static_assert(fields_of<statemachine::Transact> == 6);
        Branch then{request_.command.then, request_.outline.then_keys};
        Branch otherwise{request_.command.otherwise, request_.outline.else_keys};
        const auto condition = [this](const JsonFields& fields, std::size_t at) {
            return find_field(fields, "lock") != nullptr ? read_lock_condition(fields, at)
                                                         : read_key_condition(fields, at);
        };
        const auto operation_of = [this](Branch& branch) {
            return [this, &branch](const JsonFields& fields, std::size_t) {
                return read_operation(fields, branch);
            };
        };
        const BodyField table[] = {
            list("if", condition),
            list("then", operation_of(then)),
            list("else", operation_of(otherwise)),
        };
        if (const auto read = read_body(body, table); !read) return read.error();
        if (parts() == 0) {
            return Problem{
                ProblemCode::malformed_body,
                "the transaction is empty; provide at least one entry in if, then or else"};
        }
        return std::move(request_);
    }

private:
    struct Branch {
        std::vector<Operation>& operations;
        std::vector<std::string>& keys;
        std::set<std::string> written{};
    };
    using ReadEntry = std::function<FieldFault(const JsonFields& fields, std::size_t index)>;

    std::size_t parts() const {
        const auto& command = request_.command;
        return command.compares.size() + command.then.size() + command.otherwise.size();
    }

    BodyField list(std::string_view name, ReadEntry read_entry) const {
        const auto read_element =
            [this, name, read_entry = std::move(read_entry),
             next = std::size_t{0}](const JsonField& element) mutable -> FieldFault {
            const std::size_t index = next++;
            const std::string path = std::string(name) + '[' + std::to_string(index) + ']';
            const auto read = [&](const JsonFields& fields) { return read_entry(fields, index); };
            if (auto problem = read_object(path, element, read)) return problem;
            if (parts() <= parts_max) return std::nullopt;
            return bad_field(path,
                             "the transaction has more than 128 conditions and operations; "
                             "each field that a condition compares counts as one");
        };
        return {name, as::Array{parts_max, read_element}};
    }

    as::Custom value_into(Value& target, const std::string& key, const JsonFields& fields) const {
        return [this, &target, &key, &fields](const JsonField& value) {
            const bool expects_json = SchemaBook::governing(schemas_, key) != nullptr &&
                                      !is_yaml_or_toml(syntax_of_name(key));
            return read_value(value, fields, expects_json, target);
        };
    }

    void demand(Compare compare, std::size_t condition) {
        request_.command.compares.push_back(std::move(compare));
        request_.outline.conditions.push_back(condition);
    }

    FieldFault read_lock_condition(const JsonFields& fields, std::size_t at) {
        static_assert(fields_of<Compare> == 5);
        Compare compare{.kind = Compare::Kind::token};
        const BodyField table[] = {
            {"lock", as::Text{compare.name, check_lock_name}, Presence::required},
            {"token", as::Number{compare.number}, Presence::required},
            {"session", as::Session{compare.session}},
        };
        if (auto problem = read_fields(fields, table, in_table_order)) return problem;
        demand(std::move(compare), at);
        return std::nullopt;
    }

    FieldFault read_key_condition(const JsonFields& fields, std::size_t at) {
        std::string key;
        bool exists = false;
        std::uint64_t revision = 0;
        std::uint64_t version = 0;
        Value value;
        const BodyField table[] = {
            {"key", as::Text{key, check_key_name}, Presence::required},
            {"exists", as::Flag{exists}},
            {"revision", as::Number{revision}},
            {"version", as::Number{version}},
            {"value", value_into(value, key, fields)},
            {"encoding", as::Any{}},
            {"content_type", as::Any{}},
            {"lock", as::Any{}},
            {"token", as::Any{}},
        };
        const auto has = [&](std::string_view name) { return find_field(fields, name) != nullptr; };
        if (auto problem = reject_unknown_fields(fields, table)) return problem;
        if (has("token")) return bad_field("lock", "is required");
        // The key comes first, because its schema decides how the value is read.
        if (auto problem = read_rows(fields, BodyTable(table).first(1))) return problem;
        if (auto problem = read_fields(fields, table)) return problem;
        if (!has("value") && (has("encoding") || has("content_type")))
            return bad_field("value", "is required");
        if (fields.size() == 1)
            return Unfit{"must contain at least one of: exists, revision, version, value"};

        using Is = Compare::Kind;
        for (const JsonField& field : fields) {
            if (field.name == "exists") demand({exists ? Is::exists : Is::absent, key}, at);
            if (field.name == "revision") demand({Is::revision, key, revision}, at);
            if (field.name == "version") demand({Is::version, key, version}, at);
            if (field.name == "value") demand({comparison_with(value), key, 0, value.bytes}, at);
        }
        return std::nullopt;
    }

    FieldFault read_operation(const JsonFields& outer, Branch& branch) const {
        const std::string kind = outer.size() == 1 ? outer.front().name : std::string();
        if (kind != "put" && kind != "delete" && kind != "get")
            return Unfit{"must contain exactly one of: put, delete, get"};
        return read_object(kind, outer.front(), [&](const JsonFields& fields) -> FieldFault {
            std::string key;
            const NameCheck check = kind == "delete" ? check_key_or_tree : check_key_name;
            const BodyField key_row[] = {{"key", as::Text{key, check}, Presence::required}};
            if (auto problem = read_rows(fields, key_row)) return problem;
            auto operation = kind == "put"      ? read_put(fields, key)
                             : kind == "delete" ? read_delete(fields, key)
                                                : read_get(fields, key);
            if (!operation) return operation.error();
            if (kind != "get" && !record_write(branch.written, key, *operation))
                return bad_field("key", "is written more than once in this branch");
            branch.operations.push_back(*std::move(operation));
            branch.keys.push_back(std::move(key));
            return std::nullopt;
        });
    }

    // Of two writes of one key the first would be lost, which nobody means. To put something
    // below what was deleted replaces it.
    static bool record_write(std::set<std::string>& written, const std::string& key,
                             const Operation& operation) {
        const auto* remove = std::get_if<statemachine::DeleteOperation>(&operation);
        if (remove == nullptr || !remove->recursive) return written.insert(key).second;
        const std::string below = statemachine::tree_of(key);
        const auto first = written.lower_bound(below);
        const bool loses =
            written.contains(key) || (first != written.end() && first->starts_with(below));
        return !loses && written.insert(below).second;
    }

    Result<Operation, Problem> read_put(const JsonFields& fields, const std::string& key) const {
        static_assert(fields_of<statemachine::PutOperation> == 7);
        statemachine::PutOperation put{.key = key};
        Value value;
        const BodyField table[] = {
            {"key", as::Any{}},
            {"value", value_into(value, key, fields), Presence::required},
            {"content_type", as::Any{}},
            {"encoding", as::Any{}},
            {"session", as::Session{put.session}},
            {"ttl", as::Duration{put.ttl, std::chrono::milliseconds(statemachine::key_ttl_ms_min),
                                 std::chrono::milliseconds(statemachine::key_ttl_ms_max)}},
        };
        if (auto problem = read_fields(fields, table, in_table_order)) return *std::move(problem);
        if (put.ttl != 0 && put.session != 0)
            return bad_field("ttl", "cannot be combined with session");
        put.value = std::move(value.bytes);
        put.content_type = std::move(value.content_type);
        // The string "1.10" must not become a number because its key has a JSON type.
        if (!value.has_stated_type) {
            put.form = value.is_untyped_string() ? statemachine::ValueForm::text
                                                 : statemachine::ValueForm::json;
        }
        return Operation(std::move(put));
    }

    static Result<Operation, Problem> read_delete(const JsonFields& fields,
                                                  const std::string& key) {
        static_assert(fields_of<statemachine::DeleteOperation> == 2);
        statemachine::DeleteOperation remove{.key = key};
        const BodyField table[] = {{"key", as::Any{}}, {"recursive", as::Flag{remove.recursive}}};
        if (auto problem = read_fields(fields, table, in_table_order)) return *std::move(problem);
        if (statemachine::names_a_tree(key) && !remove.recursive)
            return bad_field("key", "names a tree of keys, so recursive must be true");
        return Operation(std::move(remove));
    }

    static Result<Operation, Problem> read_get(const JsonFields& fields, const std::string& key) {
        static_assert(fields_of<statemachine::GetOperation> == 1);
        const BodyField table[] = {{"key", as::Any{}}};
        if (auto problem = read_fields(fields, table)) return *std::move(problem);
        return Operation(statemachine::GetOperation{key});
    }

    core::Gateway::Schemas schemas_;
    TransactionRequest request_{};
};

}  // namespace

Result<TransactionRequest, Problem> parse_transaction(std::string_view body,
                                                      core::Gateway::Schemas schemas) {
    return Parser(std::move(schemas)).parse(body);
}

}  // namespace gavel::api
