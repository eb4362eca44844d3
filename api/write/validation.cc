#include "api/write/validation.h"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "api/access/redaction.h"
#include "api/json/json.h"
#include "api/json/schema_book.h"
#include "api/resources/resources.h"
#include "statemachine/keys/schemas.h"

namespace gavel::api {
namespace {

// A view of one value that a command stores.
struct StoredValue {
    std::string_view key{};
    std::string_view content_type{};
    std::string_view value{};
    // This is where the command records the schema's revision. It is null in a rollback.
    statemachine::Revision* schema{};
};

// Returns the puts of the command in order, including both branches of a transaction.
std::vector<StoredValue> values_put_by(statemachine::Command& command) {
    std::vector<StoredValue> values;
    const auto add = [&](auto& put) {
        values.push_back({put.key, put.content_type, put.value.view(), &put.schema});
    };
    if (auto* put = std::get_if<statemachine::PutKey>(&command)) add(*put);
    if (auto* consul = std::get_if<statemachine::ConsulTransact>(&command)) {
        for (auto& operation : consul->operations) {
            if (operation.puts()) add(operation);
        }
    }
    if (auto* transact = std::get_if<statemachine::Transact>(&command)) {
        for (auto* branch : {&transact->then, &transact->otherwise}) {
            for (auto& operation : *branch) {
                if (auto* put = std::get_if<statemachine::PutOperation>(&operation)) add(*put);
            }
        }
    }
    return values;
}

Problem schema_violation(const Call& call, std::string_view key,
                         const SchemaBook::Verdict& verdict) {
    JsonWriter quoted_key;
    quoted_key.text(key);
    if (!may_see_schema_of(call, key)) {
        return {ProblemCode::schema_violation,
                "the value of '" + std::string(key) + "' violates its schema",
                ",\"key\":" + quoted_key.take(), std::string(partial_field)};
    }
    JsonWriter schema;
    schema.open('{').text("prefix", verdict.schema->prefix);
    schema.number("revision", verdict.schema->revision).close('}');
    JsonWriter violations;
    write_violations(violations, verdict.reasons);
    const auto& first = verdict.reasons.front();
    // Every reason is a predicate whose subject is the value at the reason's pointer.
    const std::string subject =
        first.pointer.empty() ? "the value " : "the value at " + first.pointer + ' ';
    return {ProblemCode::schema_violation,
            "the value of '" + std::string(key) + "' violates the schema for '" +
                verdict.schema->prefix + "': " + subject + first.text,
            ",\"key\":" + quoted_key.take() + ",\"schema\":" + schema.take() +
                ",\"violations\":" + violations.take()};
}

// Validates the values of one command in slices. It is owned by its pending task or query, and used
// only on the call's HTTP thread.
class SchemaValidator : public std::enable_shared_from_this<SchemaValidator> {
public:
    SchemaValidator(CallPtr call, Deadline deadline, OnValidated done)
        : call_(std::move(call)), deadline_(deadline), done_(std::move(done)) {}

    void validate_command(statemachine::Command& command, ValidationAttempt attempt) {
        rollback_ = std::get_if<statemachine::RollBack>(&command);
        if (rollback_ != nullptr) return read_rollback_plan();
        values_ = values_put_by(command);
        const std::size_t cost = estimate_cost();
        if (cost == 0 && attempt == ValidationAttempt::first) return validate_all();
        enqueue(cost);
    }

    void validate_plan(const statemachine::RollBackPlan& plan) {
        if (call_->services.gateway.schemas() == nullptr) {
            if (rollback_ != nullptr) rollback_->judged = 0;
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

private:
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

    // Returns the cost in bytes, or 0 if no schema applies to any value. A unit of effort takes
    // about as long as a byte.
    std::size_t estimate_cost() const {
        const auto schemas = call_->services.gateway.schemas();
        std::size_t cost = 0;
        for (const StoredValue& stored : values_) {
            if (const auto schema = SchemaBook::governing(schemas, stored.key)) {
                cost += schema->text.size() + stored.value.size() +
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
        effort_.left = plan_ ? 10 * Effort::most : Effort::most;
        next_ = 0;
        validate_slice();
    }

    void validate_slice() {
        for (Effort slice{.left = effort_per_turn}; next_ < values_.size() && slice.left > 0;) {
            const StoredValue& stored = values_[next_++];
            const std::uint64_t allowed = std::min(Effort::most, effort_.left);
            Effort effort{.left = allowed};
            const auto verdict = call_->services.schemas.judge(
                schemas_, stored.key, stored.content_type, stored.value, effort);
            if (!verdict.reasons.empty()) return on_invalid(stored.key, verdict);
            if (stored.schema != nullptr) *stored.schema = verdict.revision();
            const std::uint64_t spent = allowed - effort.left;
            effort_.spend(spent);
            // A rollback can have very many values, so even those without a schema have a cost.
            slice.spend(spent + verdict.reading + (plan_ ? 100U : 0U));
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
        query(
            call_, {.timeout = call_->services.options.request_timeout},
            [](const statemachine::Machine&) { return true; },
            [self = shared_from_this()](const CallPtr&, bool, std::uint64_t) {
                self->is_final_ = true;
                self->enqueue(self->estimate_cost());
            });
    }

    bool is_late() const { return std::chrono::steady_clock::now() >= deadline_; }

    CallPtr call_;
    Deadline deadline_;
    OnValidated done_;
    statemachine::RollBack* rollback_ = nullptr;        // It is null for puts and dry runs.
    std::optional<statemachine::RollBackPlan> plan_{};  // It owns the values of a rollback.
    std::vector<StoredValue> values_{};
    core::Gateway::Schemas schemas_{};
    Effort effort_{};  // All values share this budget.
    std::size_t next_ = 0;
    bool is_final_ = false;  // The state has been read, so a violation needs no second pass.
};

}  // namespace

bool stores_values(statemachine::Command& command) {
    return std::holds_alternative<statemachine::RollBack>(command) ||
           !values_put_by(command).empty();
}

void validate_values(const CallPtr& call, statemachine::Command& command, Deadline deadline,
                     ValidationAttempt attempt, OnValidated done) {
    // A new command already says that no schema applies to it.
    if (attempt == ValidationAttempt::first && call->services.gateway.schemas() == nullptr)
        return done(std::nullopt);
    std::make_shared<SchemaValidator>(call, deadline, std::move(done))
        ->validate_command(command, attempt);
}

void validate_rollback_plan(const CallPtr& call, const statemachine::RollBackPlan& plan,
                            Deadline deadline, OnValidated done) {
    std::make_shared<SchemaValidator>(call, deadline, std::move(done))->validate_plan(plan);
}

void write_violations(JsonWriter& json, const std::vector<JsonSchema::Reason>& reasons) {
    json.open('[');
    for (const auto& reason : reasons) {
        json.open('{').text("pointer", reason.pointer).text("reason", reason.text).close('}');
    }
    json.close(']');
}

}  // namespace gavel::api
