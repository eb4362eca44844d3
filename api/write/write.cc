#include "api/write/write.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "api/access/authorisation.h"
#include "api/resources/resources.h"
#include "api/write/staged_apply.h"
#include "api/write/validation.h"

namespace gavel::api {
namespace {

statemachine::Applied preview_in(const statemachine::Machine& state, const AuthContext& auth,
                                 const statemachine::Command& command) {
    if (auto denied = state.denial(identify(*state.access(), auth.credentials).caller, command))
        return {.outcome = *std::move(denied)};
    return state.look(command);
}

// Takes one command through the stages, in the order of the methods below. It is owned by the
// callback of the stage that is in progress, and used only on the call's HTTP thread.
class Write : public std::enable_shared_from_this<Write> {
public:
    Write(CallPtr call, statemachine::Command&& command, Finish finish)
        : call_(std::move(call)), command_(std::move(command)), finish_(std::move(finish)) {}
    Write(CallPtr call, statemachine::Command&& command, FinishPreview finish)
        : call_(std::move(call)),
          command_(std::move(command)),
          finish_preview_(std::move(finish)) {}

    // Stage 1 keeps forbidden commands out of the log. It responds to a denial itself.
    void authorise() {
        if (precheck_command(*call_, command_)) return on_authorised();
        recheck_command(call_, command_,
                        [self = shared_from_this()](const CallPtr&) { self->on_authorised(); });
    }

private:
    static constexpr unsigned schema_retries_max = 8;

    void on_authorised() {
        // No schema applies to a command without values, so it skips stage 2 and is never retried.
        if (!stores_values(command_) && !finish_preview_)
            return submit_once(call_, std::move(command_), std::move(finish_));
        deadline_ = std::chrono::steady_clock::now() + call_->services.options.request_timeout;
        validate(ValidationAttempt::first);
    }

    // Stage 2 also records in the command which schemas it used.
    void validate(ValidationAttempt attempt) {
        validate_values(call_, command_, deadline_, attempt,
                        [self = shared_from_this()](const std::optional<Problem>& violation) {
                            self->deduplicate(violation);
                        });
    }

    // Stage 3 sees invalid commands too, because a retry must get the response of its first attempt
    // even if the schema has changed since.
    void deduplicate(const std::optional<Problem>& violation) {
        if (finish_preview_) return violation ? respond(call_, *violation) : look();
        if (violation) return reject_unless_repeated(call_, command_, *violation, finish_);
        Finish finish = [self = shared_from_this()](const CallPtr&,
                                                    const core::Executed& executed) {
            self->on_executed(executed);
        };
        if (needs_staging(command_)) return submit_in_parts(call_, command_, std::move(finish));
        submit_once(call_, command_, std::move(finish));
    }

    void on_executed(const core::Executed& executed) {
        if (!retries_after(executed.outcome)) finish_(call_, executed);
    }

    // This is stage 3 of a dry run.
    void look() {
        if (core::level_needed_by(command_) > call_->services.gateway.level())
            return respond_to_failure(call_, {core::Failure::Kind::needs_level});
        auto options = read_options(*call_);
        if (!options) return respond(call_, options.error());
        options->large = true;
        query(
            call_, *options,
            [self = shared_from_this()](const statemachine::Machine& state) {
                return preview_in(state, self->call_->auth, self->command_);
            },
            [self = shared_from_this()](const CallPtr& back, const statemachine::Applied& applied,
                                        std::uint64_t) {
                if (const auto* denied = std::get_if<statemachine::Denied>(&applied.outcome))
                    return deny_request(back, problem_of(*back, *denied));
                if (!self->retries_after(applied.outcome)) self->finish_preview_(back, applied);
            });
    }

    // Returns false unless the outcome says that the schemas have changed since stage 2.
    bool retries_after(const statemachine::Outcome& outcome) {
        if (!std::holds_alternative<statemachine::SchemaChanged>(outcome)) return false;
        if (std::chrono::steady_clock::now() >= deadline_ || retries_++ == schema_retries_max) {
            respond(call_, to_problem(outcome));
        } else {
            // This member has applied the command, so it now knows the schemas that rejected it.
            validate(ValidationAttempt::retry);
        }
        return true;
    }

    CallPtr call_;
    statemachine::Command command_;
    Finish finish_{};
    FinishPreview finish_preview_{};  // Only a dry run has this.
    Deadline deadline_{};
    unsigned retries_ = 0;
};

}  // namespace

void execute(const CallPtr& call, statemachine::Command command, Finish finish) {
    record_fingerprint(*call, command);
    std::make_shared<Write>(call, std::move(command), std::move(finish))->authorise();
}

void preview(const CallPtr& call, statemachine::Command command, FinishPreview finish) {
    std::make_shared<Write>(call, std::move(command), std::move(finish))->authorise();
}

Finish finish_with(Render render) {
    return [render](const CallPtr& call, const core::Executed& executed) {
        call->respond(render(*call, executed));
    };
}

void execute(const CallPtr& call, statemachine::Command command, Render render) {
    execute(call, std::move(command), finish_with(render));
}

}  // namespace gavel::api
