#include "api/write/staged_apply.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <span>
#include <utility>
#include <variant>

#include "api/access/authorisation.h"
#include "api/resources/resources.h"
#include "statemachine/trees/staging.h"

namespace gavel::api {
namespace {

using statemachine::ApplyTree;
using statemachine::PutOperation;
using statemachine::TreeApplied;

constexpr std::size_t staged_part_bytes = 512U << 10U;

// Returns how many of the first puts go into one command. A larger put goes alone.
std::size_t puts_in_one_part(std::span<const PutOperation> puts) {
    std::size_t count = 0;
    for (std::size_t bytes = 0; count < puts.size(); ++count) {
        bytes += statemachine::staged_bytes(puts[count]);
        if (bytes > staged_part_bytes && count > 0) break;
    }
    return count;
}

// Sends the parts one after the other, so that an apply takes no larger share of the log than a
// client with large puts. It is owned by its pending callback.
class StagedApply : public std::enable_shared_from_this<StagedApply> {
public:
    StagedApply(CallPtr call, statemachine::Command command, Finish finish)
        : call_(std::move(call)), command_(std::move(command)), finish_(std::move(finish)) {}

    // An apply that would fail or change nothing is not replicated.
    void start() {
        query(
            call_, {.timeout = call_->services.options.request_timeout, .large = true},
            [self = shared_from_this()](const statemachine::Machine& state) {
                return state.look(self->command_).outcome;
            },
            [self = shared_from_this()](const CallPtr&, const statemachine::Outcome& outcome,
                                        std::uint64_t revision) {
                self->on_preview({.revision = revision, .outcome = outcome, .applied = revision});
            });
    }

private:
    ApplyTree& tree() { return std::get<ApplyTree>(command_); }

    void on_preview(const core::Executed& preview) {
        const auto* counts = std::get_if<TreeApplied>(&preview.outcome);
        if (counts != nullptr && counts->has_changes()) return send_next();
        respond_if_repeated(call_, finish_, [preview, finish = finish_](const CallPtr& back) {
            finish(back, preview);
        });
    }

    void send_next() {
        if (call_->is_gone()) return discard_parts();
        const auto rest = std::span(tree().puts).subspan(sent_);
        const std::size_t count = puts_in_one_part(rest);
        if (count == rest.size()) return commit();
        statemachine::StagePuts part{tree().prefix};
        std::ranges::move(rest.first(count), std::back_inserter(part.puts));
        sent_ += count;
        submit_follow_up(call_, std::move(part),
                         [self = shared_from_this()](const CallPtr&, const auto& result) {
                             self->on_part(result);
                         });
    }

    void on_part(const core::SubmitResult& result) {
        const auto* executed = std::get_if<core::Executed>(&result);
        if (executed != nullptr && std::holds_alternative<statemachine::Done>(executed->outcome)) {
            tree().parts.push_back(executed->revision);
            return send_next();
        }
        discard_parts();
        // No key has changed, so the request may be repeated whatever became of this part.
        if (executed == nullptr)
            return respond(call_, to_problem(std::get<core::Failure>(result), true));
        if (const auto denial = reauthorise(*call_, *executed)) return deny_request(call_, *denial);
        finish_(call_, *executed);
    }

    // After a failure the command may still be executed, so its parts are left to expire.
    void commit() {
        auto& puts = tree().puts;
        puts.erase(puts.begin(), puts.begin() + static_cast<std::ptrdiff_t>(sent_));
        submit_once(
            call_, command_,
            [self = shared_from_this()](const CallPtr& back, const core::Executed& executed) {
                if (executed.repeated || !std::holds_alternative<TreeApplied>(executed.outcome)) {
                    self->discard_parts();
                }
                self->finish_(back, executed);
            });
    }

    void discard_parts() {
        if (tree().parts.empty()) return;
        call_->services.gateway.submit(
            {.command = statemachine::DiscardPuts{tree().prefix, tree().parts},
             .timeout = call_->services.options.request_timeout,
             .caller = call_->auth.principal.caller},
            [](const core::SubmitResult&) {});
    }

    CallPtr call_;
    statemachine::Command command_;
    Finish finish_;
    std::size_t sent_{};  // This many puts have been moved into parts.
};

}  // namespace

bool needs_staging(const statemachine::Command& command) {
    const auto* tree = std::get_if<ApplyTree>(&command);
    return tree != nullptr && puts_in_one_part(tree->puts) < tree->puts.size();
}

void submit_in_parts(const CallPtr& call, const statemachine::Command& command, Finish finish) {
    if (core::level_needed_by(command) > call->services.gateway.level())
        return respond_to_failure(call, {core::Failure::Kind::needs_level});
    std::make_shared<StagedApply>(call, command, std::move(finish))->start();
}

}  // namespace gavel::api
