#include "api/resources/apply_request.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "api/resources/guard.h"
#include "api/resources/points.h"
#include "api/resources/resources.h"
#include "api/write/validation.h"
#include "base/base64.h"
#include "base/exhaustive.h"
#include "base/utf8.h"
#include "base/value_syntax.h"
#include "statemachine/keys/content_types.h"
#include "statemachine/trees/tree_size.h"

namespace gavel::api {
namespace {

using statemachine::PutOperation;
using statemachine::ValueForm;

constexpr std::size_t bytes_parsed_per_turn = 512U << 10U;

std::optional<Unfit> check_base64_encoding(std::string_view encoding) {
    if (encoding == "base64") return std::nullopt;
    return Unfit{"must be \"base64\" or omitted"};
}

// A JSON type excludes a byte-order mark, and the bytes must not change. Such a file is text.
std::string_view type_by_name(const PutOperation& put) {
    const ValueSyntax syntax = syntax_of_name(put.key);
    const std::string_view value = put.value.view();
    const bool is_marked_json = syntax == ValueSyntax::json &&
                                value.starts_with(utf8_byte_order_mark) &&
                                is_json(value.substr(utf8_byte_order_mark.size()));
    return is_marked_json ? "" : type_of_syntax(syntax);
}

std::optional<Problem> choose_type(const Call& call, PutOperation& put) {
    if (put.content_type.empty()) put.content_type = type_by_name(put);
    const std::string_view value = put.value.view();
    if (put.content_type.empty()) {
        put.form = form_of(call, value);
        put.content_type =
            put.form == ValueForm::bytes ? "application/octet-stream" : "text/plain; charset=utf-8";
        return std::nullopt;
    }
    const ValueForm required = statemachine::form_required_by(put.content_type);
    if (required == ValueForm::json ? is_json(value)
                                    : required == ValueForm::bytes || valid_utf8(value)) {
        return std::nullopt;
    }
    Problem invalid = invalid_for_type(put.key, put.content_type, value);
    invalid.members = ',' + JsonWriter().text("key", put.key).take();
    return invalid;
}

// An error begins with the name of the element's field.
Result<PutOperation, Problem> parse_tree_put(const Call& call, const std::string& prefix,
                                             const JsonField& element) {
    auto fields = parse_json_object(element.raw);
    if (!fields) return bad_field("element", fields.error().why);
    PutOperation put;
    std::string value, encoding;
    const BodyField table[] = {
        {"key", as::Text{put.key}, Presence::required},
        {"value", as::Text{value}, Presence::required},
        {"encoding", as::Form{encoding, check_base64_encoding}},
        {"content_type", as::Text{put.content_type, check_content_type}},
    };
    if (auto problem = read_fields(*fields, table)) return *std::move(problem);
    put.key.insert(0, prefix);
    if (const auto invalid = check_key_name(put.key)) return bad_field("key", invalid->why);
    auto bytes = encoding.empty() ? std::optional(std::move(value)) : decode_base64(value);
    if (!bytes) return bad_field("value", "must be valid base64");
    if (bytes->size() > statemachine::value_bytes_max) {
        return Problem{ProblemCode::body_too_large,
                       "value: '" + put.key + "' must not exceed 1 MiB"};
    }
    put.value = Bytes(*std::move(bytes));
    if (auto problem = choose_type(call, put)) {
        problem->detail.insert(0, "value: ");
        return *std::move(problem);
    }
    return put;
}

// Its steps run in the order of the methods below. It is owned by its pending task, and refers to
// the call's body.
class ApplyParser : public std::enable_shared_from_this<ApplyParser> {
public:
    using Then = std::function<void(const CallPtr&, ApplyRequest)>;
    ApplyParser(CallPtr call, Then then) : call_(std::move(call)), then_(std::move(then)) {}

    void parse_envelope() {
        static_assert(fields_of<statemachine::ApplyTree> == 8);
        auto& command = request_.command;
        const BodyField table[] = {
            {"prefix", as::Text{command.prefix, check_tree_name}, Presence::required},
            {"keys", as::Any{}, Presence::required},
            {"prune", as::Flag{command.prunes}},
            {"if_as_at", point_field(request_.if_as_at)},
        };
        RequestReader request(*call_);
        const JsonFields fields = request.take(read_body(call_->request.body, table));
        request_.is_dry_run = request.flag("dry_run");
        command.guard = request.take(guard_of(*call_));
        Note note = request.take(note_of(*call_));
        if (request.problem()) return respond(call_, *request.problem());
        command.author = std::move(note.author);
        command.reason = std::move(note.reason);
        array_ = find_field(fields, "keys")->raw;
        continue_with(&ApplyParser::split_array);
    }

private:
    void split_array() {
        auto elements = parse_json_array(array_, statemachine::Limits{}.tree_keys);
        if (!elements) return respond(call_, bad_field("keys", elements.error().why));
        elements_ = *std::move(elements);
        if (elements_.empty() && request_.command.prunes) {
            return respond(call_, bad_field("keys",
                                            "must not be empty with prune; to remove all keys, "
                                            "delete the prefix"));
        }
        continue_with(&ApplyParser::parse_slice);
    }

    void parse_slice() {
        auto& puts = request_.command.puts;
        for (std::size_t bytes = 0; puts.size() < elements_.size();) {
            if (bytes >= bytes_parsed_per_turn) return continue_with(&ApplyParser::parse_slice);
            const JsonField& element = elements_[puts.size()];
            auto put = parse_tree_put(*call_, request_.command.prefix, element);
            if (!put) {
                put.error().detail.insert(0, "keys[" + std::to_string(puts.size()) + "].");
                return respond(call_, put.error());
            }
            size_.add(put->key, put->value.size());
            if (!size_.fits_a_tree({})) {
                using statemachine::TooMuch;
                return respond(call_, to_problem(TooMuch{TooMuch::What::tree_size}));
            }
            bytes += item_bytes + element.raw.size();
            puts.push_back(*std::move(put));
        }
        finish();
    }

    void finish() {
        auto& puts = request_.command.puts;
        std::ranges::sort(puts, {}, &PutOperation::key);
        const auto twice = std::ranges::adjacent_find(puts, {}, &PutOperation::key);
        if (twice != puts.end())
            return respond(call_, bad_field("keys", "names '" + twice->key + "' more than once"));
        then_(call_, std::move(request_));
    }

    void continue_with(void (ApplyParser::*step)()) {
        if (array_.size() < bytes_parsed_per_turn / 8) return (this->*step)();
        call_->services.mailbox.in_turn(bytes_parsed_per_turn, [self = shared_from_this(), step] {
            if (!self->call_->is_gone()) (self.get()->*step)();
        });
    }

    CallPtr call_;
    Then then_;
    ApplyRequest request_{};
    std::string_view array_{};
    JsonFields elements_{};
    statemachine::TreeSize size_{};
};

}  // namespace

void parse_apply(const CallPtr& call, std::function<void(const CallPtr&, ApplyRequest)> then) {
    std::make_shared<ApplyParser>(call, std::move(then))->parse_envelope();
}

}  // namespace gavel::api
