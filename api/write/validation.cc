#include "api/write/validation.h"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "api/access/redaction.h"
#include "api/json/json.h"
#include "api/json/schema_book.h"
#include "api/resources/resources.h"
#include "base/utf8.h"
#include "base/value_syntax.h"
#include "statemachine/keys/content_types.h"
#include "statemachine/keys/schemas.h"

namespace gavel::api {
namespace {

using statemachine::ValueForm;

// A view of one value that a command stores.
struct StoredValue {
    std::string_view key{};
    std::string_view content_type{};
    std::string_view value{};
    // This is where the command records the schema's revision. It is null in a rollback.
    statemachine::Revision* schema{};
    statemachine::ValueForm form{};
    std::string* default_type{};  // This is the put's `content_type`.
    std::string present_type{};   // It is empty until the key has been read.
};

std::size_t count_puts(const statemachine::Command& command) {
    std::size_t puts = 0;
    statemachine::for_each_put(command, [&puts](const auto&) { ++puts; });
    return puts;
}

Problem schema_violation(const Call& call, std::string_view key,
                         const SchemaBook::Verdict& verdict) {
    JsonWriter json;
    json.text("key", key);
    if (!may_see_schema_of(call, key)) {
        return {ProblemCode::schema_violation,
                "the value of '" + std::string(key) + "' violates its schema", ',' + json.take(),
                std::string(partial_field)};
    }
    json.key("schema").open('{').text("prefix", verdict.schema->prefix);
    json.number("revision", verdict.schema->revision).close('}');
    write_violations(json.key("violations"), verdict.reasons);
    const auto& first = verdict.reasons.front();
    // Every reason is a predicate whose subject is the value at the reason's pointer.
    const std::string subject =
        first.pointer.empty() ? "the value " : "the value at " + first.pointer + ' ';
    return {ProblemCode::schema_violation,
            "the value of '" + std::string(key) + "' violates the schema for '" +
                verdict.schema->prefix + "': " + subject + first.text,
            ',' + json.take()};
}

// Validates the values of one command in slices. It is owned by its pending task or query, and used
// only on the call's HTTP thread.
class SchemaValidator : public std::enable_shared_from_this<SchemaValidator> {
public:
    SchemaValidator(CallPtr call, Deadline deadline, OnValidated done)
        : call_(std::move(call)), deadline_(deadline), done_(std::move(done)) {}

    void validate_command(statemachine::Command& command, ValidationAttempt attempt) {
        rollback_ = std::get_if<statemachine::RollBack>(&command);
        is_tree_ = rollback_ != nullptr || std::holds_alternative<statemachine::ApplyTree>(command);
        if (rollback_ != nullptr) return read_rollback_plan();
        statemachine::for_each_put(command, [this](auto& put) {
            values_.push_back({put.key, put.content_type, put.value.view(), &put.schema, put.form,
                               &put.content_type});
        });
        if (attempt == ValidationAttempt::retry) return check_present_types();
        const std::size_t cost = estimate_cost();
        cost == 0 ? validate_all() : enqueue(cost);
    }

private:
    void validate_plan(const statemachine::RollBackPlan& plan) {
        if (call_->services.gateway.schemas() == nullptr) {
            rollback_->judged = 0;
            return done_(std::nullopt);
        }
        is_final_ = true;
        plan_ = plan;
        for (const auto& change : plan_->changes) {
            if (const auto& past = change.past)
                values_.push_back({past->key, past->content_type, past->value.view()});
        }
        validate_all();
    }

    // A rollback does not carry its values, so they are read from the key history.
    void read_rollback_plan() {
        query(
            call_, {.timeout = call_->services.options.request_timeout, .large = true},
            [command = *rollback_](const statemachine::Machine& state) {
                return state.plan(command);
            },
            [self = shared_from_this()](const CallPtr&, const statemachine::RollBackPlan& plan,
                                        std::uint64_t) { self->validate_plan(plan); });
    }

    // Returns the content type of each key whose new value has no stated type, and otherwise "".
    std::vector<std::string> present_types(const statemachine::Machine& state) const {
        std::vector<std::string> types;
        for (const StoredValue& stored : values_) {
            const auto old = stored.form == ValueForm::stated ? nullptr : state.key(stored.key);
            types.emplace_back(old == nullptr ? "" : old->content_type.view());
        }
        return types;
    }

    void read_present_types(bool stale, std::function<void()> then) {
        query(
            call_, {.stale = stale, .timeout = call_->services.options.request_timeout},
            [self = shared_from_this()](const statemachine::Machine& state) {
                return self->present_types(state);
            },
            [self = shared_from_this(), then = std::move(then)](
                const CallPtr&, const std::vector<std::string>& types, std::uint64_t) {
                for (std::size_t at = 0; at < types.size(); ++at)
                    self->values_[at].present_type = types[at];
                then();
            });
    }

    // The state machine also rejects a value that is invalid for the type that its key keeps.
    void check_present_types() {
        read_present_types(true, [this] {
            for (const StoredValue& stored : values_) {
                const ValueForm required = statemachine::form_required_by(stored.present_type);
                // An apply may turn text into binary data.
                if (is_tree_ && required == ValueForm::text) continue;
                if (!call_->speaks_consul && stored.form != ValueForm::stated &&
                    stored.form < required)
                    return done_(invalid_for_type(stored.key, stored.present_type, stored.value));
            }
            enqueue(estimate_cost());
        });
    }

    // Under a schema, a value without a stated type has the syntax of its key's present type, of
    // its detected type or its key's name if they say YAML or TOML, or else JSON. The put's type
    // records the choice, so that the state machine can refuse one made without the present type.
    std::string_view type_to_validate(StoredValue& stored) const {
        if (stored.form == ValueForm::stated ||
            SchemaBook::governing(schemas_, stored.key) == nullptr) {
            return stored.content_type;
        }
        const ValueSyntax detected = syntax_of_type(stored.content_type);
        ValueSyntax syntax = syntax_of_type(stored.present_type);
        if (syntax == ValueSyntax::none) {
            syntax = is_yaml_or_toml(detected) ? detected : syntax_of_name(stored.key);
            if (syntax == ValueSyntax::none) syntax = ValueSyntax::json;
        }
        // What is not JSON must never get that type, and fails the validation.
        if (syntax == ValueSyntax::json && stored.form != ValueForm::json)
            return type_of_syntax(syntax);
        if (syntax != detected) stored.content_type = *stored.default_type = type_of_syntax(syntax);
        return stored.content_type;
    }

    // Returns the cost in bytes, or 0 if no schema applies to any value. A unit of effort takes
    // about as long as a byte.
    std::size_t estimate_cost() const {
        const auto schemas = call_->services.gateway.schemas();
        std::size_t cost = 0;
        for (const StoredValue& stored : values_) {
            if (const auto schema = SchemaBook::governing(schemas, stored.key)) {
                // A large schema is compiled once, not for every value.
                constexpr std::size_t schema_cost_max = 64 << 10;
                cost += std::min(schema->text.size(), schema_cost_max) + stored.value.size() +
                        call_->services.schemas.last_effort(*schema);
            }
        }
        return cost;
    }

    // Even a small value can take long, so a validation never queues with the smallest tasks.
    void enqueue(std::size_t cost) {
        call_->services.mailbox.in_turn(Budget::small_bytes + cost, [self = shared_from_this()] {
            if (!self->is_late()) return self->validate_all();
            respond_to_failure(self->call_, {core::Failure::Kind::overloaded});
        });
    }

    void validate_all() {
        schemas_ = call_->services.gateway.schemas();
        effort_.left = is_tree_ ? 10 * Effort::most : Effort::most;
        next_ = 0;
        validate_slice();
    }

    void validate_slice() {
        for (Effort slice{.left = effort_per_turn}; next_ < values_.size() && slice.left > 0;) {
            StoredValue& stored = values_[next_++];
            const std::uint64_t allowed = std::min(Effort::most, effort_.left);
            Effort effort{.left = allowed};
            const auto verdict = call_->services.schemas.judge(
                schemas_, stored.key, type_to_validate(stored), stored.value, effort);
            if (!verdict.reasons.empty()) return on_invalid(stored.key, verdict);
            if (stored.schema != nullptr) *stored.schema = verdict.revision();
            const std::uint64_t spent = allowed - effort.left;
            effort_.spend(spent);
            // A tree can have very many values, so even those without a schema have a cost.
            slice.spend(spent + verdict.reading + (is_tree_ ? 100U : 0U));
        }
        if (next_ == values_.size()) return on_valid();
        if (is_late()) {
            using Kind = core::Failure::Kind;
            return respond_to_failure(call_, {plan_ ? Kind::timed_out : Kind::overloaded});
        }
        call_->services.mailbox.in_turn(effort_per_turn, [self = shared_from_this()] {
            if (!self->call_->is_gone()) self->validate_slice();
        });
    }

    void on_valid() {
        if (rollback_ != nullptr) {
            rollback_->judged =
                statemachine::digest_of_restored(*plan_, [this](std::string_view key) {
                    const auto schema = SchemaBook::governing(schemas_, key);
                    return schema == nullptr ? statemachine::Revision{0} : schema->revision;
                });
        }
        done_(std::nullopt);
    }

    // This member may lag, so a violation is final only after a linearizable read.
    void on_invalid(std::string_view key, const SchemaBook::Verdict& verdict) {
        if (is_final_) return done_(schema_violation(*call_, key, verdict));
        read_present_types(false, [this] {
            is_final_ = true;
            enqueue(estimate_cost());
        });
    }

    bool is_late() const { return std::chrono::steady_clock::now() >= deadline_; }

    CallPtr call_;
    Deadline deadline_;
    OnValidated done_;
    statemachine::RollBack* rollback_ = nullptr;        // It is null for puts.
    std::optional<statemachine::RollBackPlan> plan_{};  // It owns the values of a rollback.
    std::vector<StoredValue> values_{};
    core::Gateway::Schemas schemas_{};
    Effort effort_{};  // All values share this budget.
    std::size_t next_ = 0;
    bool is_tree_ = false;   // The command is a rollback or an apply.
    bool is_final_ = false;  // The state has been read, so a violation needs no second pass.
};

// Returns nothing if an element of the list is neither "true" nor "false".
std::optional<std::vector<bool>> parse_flag_list(std::string_view list) {
    std::vector<bool> flags;
    for (std::size_t at = 0; at <= list.size();) {
        const std::size_t end = std::min(list.find(',', at), list.size());
        auto word = list.substr(at, end - at);
        while (word.starts_with(' ')) word.remove_prefix(1);
        if (word != "true" && word != "false") return std::nullopt;
        flags.push_back(word == "true");
        at = end + 1;
    }
    return flags;
}

}  // namespace

bool stores_values(const statemachine::Command& command) {
    return std::holds_alternative<statemachine::RollBack>(command) || count_puts(command) != 0;
}

void validate_values(const CallPtr& call, statemachine::Command& command, Deadline deadline,
                     ValidationAttempt attempt, OnValidated done) {
    // A new command already says that no schema applies to it.
    if (attempt == ValidationAttempt::first && call->services.gateway.schemas() == nullptr)
        return done(std::nullopt);
    std::make_shared<SchemaValidator>(call, deadline, std::move(done))
        ->validate_command(command, attempt);
}

void write_violations(JsonWriter& json, const std::vector<JsonSchema::Reason>& reasons) {
    json.open('[');
    for (const auto& reason : reasons) {
        json.open('{').text("pointer", reason.pointer).text("reason", reason.text).close('}');
    }
    json.close(']');
}

ValueForm form_of(const Call& call, std::string_view value) {
    if (call.services.gateway.level() < statemachine::one_holder_level) return ValueForm::stated;
    if (is_json(value)) return ValueForm::json;
    return valid_utf8(value) ? ValueForm::text : ValueForm::bytes;
}

std::optional<Problem> set_value_forms(const Call& call, statemachine::Command& command) {
    const auto* header = call.request.header("keep-type");
    const auto keeps = header != nullptr ? parse_flag_list(*header) : std::vector<bool>();
    if (!keeps || (keeps->size() > 1 && keeps->size() != count_puts(command))) {
        return Problem{ProblemCode::bad_header,
                       "Keep-Type must be true or false, or list one of them for each put"};
    }
    std::size_t next = 0;
    statemachine::for_each_put(command, [&](auto& put) {
        // The parser has set the highest form that the value may be taken for.
        if (!keeps->empty()) {
            const bool is_kept = (*keeps)[next++ % keeps->size()];
            if (!is_kept || put.form == ValueForm::stated)
                put.form = is_kept ? ValueForm::json : ValueForm::stated;
        }
        if (put.form != ValueForm::stated)
            put.form = std::min(put.form, form_of(call, put.value.view()));
    });
    return std::nullopt;
}

Problem invalid_for_type(std::string_view key, std::string_view type, std::string_view value) {
    const Unfit is_string{"is a string, which is stored without its quotes"};
    const auto not_json =
        is_json_type(type) ? std::optional(check_json(value).value_or(is_string)) : std::nullopt;
    return {not_json ? ProblemCode::value_not_json : ProblemCode::value_not_text,
            "'" + std::string(key) + "' has the content type " + std::string(type) +
                ", but the value " + (not_json ? not_json->why : "is not valid UTF-8") +
                "; correct the value, or state its content type"};
}

}  // namespace gavel::api
