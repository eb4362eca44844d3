#include "cli/restart/rolling_restart.h"

#include <algorithm>
#include <csignal>
#include <cstring>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "cli/client/api_call.h"
#include "cli/process/child.h"
#include "cli/common/duration.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"
#include "cli/survey/stop_safety.h"
#include "cli/process/signals.h"
#include "cli/survey/survey.h"

namespace gavel::cli {
namespace {

// One run of `gavel restart`. Its member is away for a part of it, so every step is a poll that may
// fail, and no connection or thread has to outlive the restart.
class RestartInTurn {
public:
    RestartInTurn(const Context& context, const RestartOptions& options)
        : context_(context), options_(options), client_(context.endpoints, signals_.fd()) {}

    int run() {
        try {
            const int code = restart_member();
            if (!keeps_turn_) end_session(session_);
            return code;
        } catch (const Ended& ended) {
            if (ended.code == exit_error && !keeps_turn_ && !has_told_ && !is_replaced_)
                leave_note({.why = "its restart was aborted"});
            if (!keeps_turn_ && !session_.empty()) {
                call_despite_signals(end_restart_call(own_.status.name, session_));
                end_session(session_);
            }
            return ended.code;
        }
    }

private:
    using Steady = std::chrono::steady_clock;
    using Seconds = std::chrono::seconds;
    static constexpr std::chrono::milliseconds poll_pause{250};
    static constexpr Seconds patience{3};  // An election takes less.
    static constexpr int exit_not_restarted = 1;
    // Released versions recognise a rollback by this prefix of the stored note, so it cannot
    // change.
    static constexpr const char* sent_back = "it was sent back to its previous program";

    // A signal, or a failure that no waiting mends.
    struct Ended {
        int code;
    };

    int restart_member() {
        const bool is_rescue = (options_.rescues || options_.goes_back) && !comes_to_serve();
        if (!is_rescue) await_answer();
        if (!passes(options_.check)) return refuse("the --check command failed");
        const bool has_come_during_check =
            is_rescue && !options_.check.empty() && look() && own_.status.ready;
        const bool is_down = is_rescue && !has_come_during_check;
        if (!is_down) await_answer();  // The check took its time.
        // A member that has died meanwhile has nothing left to lose.
        const bool has_died = is_down && corruption_blocker(own_) && !look() && has_no_listener_;
        if (const auto why = corruption_blocker(own_); why && !has_died) return refuse(*why);
        if (is_down) return rescue();
        if (is_alone()) return restart();

        if (options_.goes_back) tell_of_going_back();
        enter();
        if (const auto why = await_turn()) return refuse(*why);
        const int code = restart();
        if (code != exit_timed_out)
            call_despite_signals(end_restart_call(own_.status.name, session_));
        if (code == exit_success && !options_.goes_back)
            call_despite_signals(unless_note_changed(delete_note_call(own_.status.name)));
        return code;
    }

    // The lock is not to be had through a member that is down. Its last run may still hold it.
    // With --going-back, the waiting runs are therefore cancelled only after the command, which
    // must finish within three seconds of the member's return.
    int rescue() {
        context_.say("the member is not ready, so it is restarted without waiting for the others");
        const int code = restart();
        if (code != exit_success || is_alone()) return code;
        // A note that was left since the member was seen to be back is that of a later run.
        const RestartQueue turns = await_turns();
        remember_own_note(turns);
        if (!options_.goes_back && own_note_ <= back_.applied && !is_own_note_unheeded(turns))
            static_cast<void>(
                client_.call(unless_note_changed(delete_note_call(own_.status.name))));
        clear_turn();
        return code;
    }

    // A run that began after the member was back clears it by itself.
    void clear_turn() {
        const auto runs = await_turns().runs_of(own_.status.name);
        const auto is_later = [this](const RestartQueue::Place& run) {
            return run.number() > back_.applied;
        };
        if (runs.empty() || std::ranges::any_of(runs, is_later)) return;
        enter();
        for (RestartQueue turns = await_turns(); !has_later_run(turns); turns = await_turns()) {
            if (turns.has(session_))
                return end_earlier_runs(turns, turns.restart && turns.restart->boot < back_.boot);
            keep_place(turns);
        }
    }

    bool is_alone() const { return own_.members.size() == 1; }

    void pause(std::chrono::milliseconds time = poll_pause) {
        if (!client_.pause(time)) throw Ended{exit_by_signal(signals_.take().value_or(SIGTERM))};
    }

    void say_once(const std::string& why) {
        if (std::exchange(said_, why) != why) context_.say("waiting: " + why);
    }

    // False: the member does not answer, and `own_` stays as it was.
    bool look() {
        Asked asked = take_survey_of(context_.endpoints, patience).asked.front();
        // The member may be well, so a rescue would stop it out of turn.
        const bool is_mistaken = (options_.rescues || options_.goes_back) &&
                                 asked.is_misaddressed && own_.status.id == 0 && !keeps_turn_;
        if (asked.refuses_caller || is_mistaken)
            throw Ended{context_.fail(asked.error, asked.distinct_code())};
        if (asked.answered()) own_ = asked;
        has_no_listener_ = asked.has_no_listener;
        mistake_ = asked.is_misaddressed ? ": " + asked.cause : "";
        return asked.answered();
    }

    bool comes_to_serve() {
        for (const auto end = Steady::now() + patience; Steady::now() < end; pause()) {
            if (look() && own_.status.ready) return true;
        }
        return false;
    }

    void await_answer() {
        for (; !look(); pause())
            say_once("no member responds at " + client_.present().url() + mistake_);
    }

    // Waits for a pause after a failure that may pass, and ends the run after another.
    void bear(const Failure& failure) {
        pause(std::chrono::milliseconds(0));
        if (failure.status >= 400 && failure.status < 500 && failure.status != 429) {
            throw Ended{context_.fail(failure)};
        }
        say_once(failure.status == 0 && !look() ? "the member does not respond"
                 : failure.status == 429 || failure.status == 507
                     ? failure.code
                     : "the member cannot reach a quorum");
        pause();
    }

    RestartQueue await_turns() {
        for (;;) {
            auto turns = read_restart_queue(client_, {.attempt_limit = patience, .patience = patience},
                                    false, own_.members);
            if (turns) return *std::move(turns);
            bear(turns.error());
        }
    }

    // Without its last calls, a run that did no harm looks to the others like one that was cut
    // short.
    void call_despite_signals(Call call) const {
        call.patience = patience;
        static_cast<void>(Client(context_.endpoints).call(call));
    }

    void end_session(const std::string& session) const {
        if (session.empty()) return;
        Call end = end_session_call(session);
        end.patience = patience;
        const auto ended = Client(context_.endpoints).call(end);  // No signal interrupts it.
        if (ended || ended.error().status == 404 || session != session_) return;
        context_.say(
            "cannot leave the restart queue; other restarts are blocked until you run: gavel "
            "session end " +
                session,
            Tone::bad);
    }

    bool has_later_run(const RestartQueue& turns) const {
        return std::ranges::any_of(turns.runs_of(own_.status.name),
                                   [this](const RestartQueue::Place& run) {
                                       return run.number() > RestartQueue::Place{session_}.number();
                                   });
    }

    void yield_to_later_run(const RestartQueue& turns) {
        if (!has_later_run(turns)) return;
        is_replaced_ = true;
        throw Ended{context_.fail(
            "this restart was superseded by a later gavel restart for the same member")};
    }

    bool has_been_restarted(const RestartQueue& turns) {
        return turns.restart && look() && own_.status.boot != turns.restart->boot;
    }

    // An earlier run keeps the others out while its command may still stop the member, and until
    // the program that it started has proved itself.
    bool is_earlier_restart_over(const RestartQueue& turns) {
        if (options_.goes_back) return turns.overdue() || has_been_restarted(turns);
        return turns.overdue() && comes_back(0, Steady::now() + patience);
    }

    // `turns` shows this run, and no later one. A run looks for later ones after it has announced
    // its restart. So one that had announced nothing by then will never begin.
    void end_earlier_runs(const RestartQueue& turns, bool is_restart_over) const {
        for (const RestartQueue::Place& run : turns.runs_of(own_.status.name)) {
            const bool has_begun = turns.restart && turns.holder->session == run.session;
            if (run.session != session_ && (!has_begun || is_restart_over))
                end_session(run.session);
        }
    }

    void remember_own_note(const RestartQueue& turns) {
        const auto note = turns.notes.find(own_.status.name);
        own_note_ = note != turns.notes.end() ? note->second.revision : 0;
    }

    void enter() {
        const RestartQueue turns = await_turns();
        entered_at_ = turns.revision;
        remember_own_note(turns);
        const bool is_late = turns.restart && turns.restart->lasts > turns.restart->ready_within;
        if (is_late || is_restart_lock_abandoned(own_, turns)) earlier_failure_ = turns.token;
        // The session outlives the restart, though nobody keeps it alive meanwhile.
        const auto ttl = std::max<std::chrono::milliseconds>(std::chrono::minutes(30),
                                                             2 * options_.ready_within);
        const nlohmann::json body{{"name", session_name_of_restart(own_.status.name)},
                                  {"ttl", format_duration(ttl)}};
        while (session_.empty()) {
            const auto opened = call_json(client_, create_session_call(body));
            if (opened) {
                session_ = text_of(*opened, "id");
            } else {
                bear(opened.error());
            }
        }
    }

    // Keeps the session alive, and in the queue. A wait ends after ten minutes unless it is
    // renewed.
    void keep_place(const RestartQueue& turns) {
        const bool holds = turns.holder && turns.holder->session == session_;
        if (turns.has(session_) && Steady::now() < renew_at_) return;
        const auto kept = client_.attempt(
            {.method = "POST", .target = "/v1/sessions/" + session_ + "/keepalive"});
        if (!kept) return bear(kept.error());
        renew_at_ = Steady::now() + std::chrono::minutes(1);
        if (holds) return;
        const auto queued = client_.attempt(join_queue_call(session_));
        if (!queued && queued.error().status != 0 && queued.error().code != "lock-held")
            bear(queued.error());
    }

    // Another member's restart went wrong while this one waited.
    std::optional<std::string> end_of_turn(const RestartQueue& turns) {
        if (options_.goes_back) return std::nullopt;
        for (const auto& [member, note] : turns.notes) {
            if (note.revision > entered_at_ && ends_run(note, member == own_.status.name))
                return member + ": " + note.why;
        }
        const bool is_news = turns.holder && turns.holder->member() != own_.status.name &&
                             turns.token != earlier_failure_;
        // Its session was ended: by a later run there, by an operator, or by a lapse.
        while (watched_ && !(turns.restart && turns.holder->session == watched_->session)) {
            const auto is_well = was_restart_harmless(client_, *watched_);
            if (is_well && !*is_well) return "the restart of " + watched_->called() + " failed";
            is_well ? watched_.reset() : bear(is_well.error());
        }
        if (is_news && turns.restart) watched_ = turns.holder;
        return is_news ? turns.overdue() : std::nullopt;
    }

    // Returns when the member may stop at once, or with the reason why it is not to restart.
    std::optional<std::string> await_turn() {
        Steady::time_point troubled_at{};
        Steady::time_point holder_troubled_at = Steady::now();
        for (bool is_checked = false;; pause()) {
            // Files may change during a wait, so a check counts only for the next round.
            const bool was_checked = std::exchange(is_checked, false);
            // A voter that was away may have gone back to its old program, and says so in that
            // time.
            const bool was_calm = Steady::now() - troubled_at >= patience;
            const RestartQueue turns = await_turns();
            yield_to_later_run(turns);
            if (auto why = end_of_turn(turns)) return why;
            const auto looked_before = own_.at;
            if (takes_back_announcement(turns) || !look()) continue;
            // Time in which nothing was seen does not show that the holder's member stays well.
            if (own_.at - looked_before > patience) holder_troubled_at = Steady::now();
            const bool is_troubled = !find_stop_blockers(own_, own_.status.id, 0).empty();
            if (is_troubled) troubled_at = Steady::now();
            keep_place(turns);
            if (!turns.has(session_)) continue;
            const bool follows_own = turns.holder && turns.holder->session != session_ &&
                                     turns.holder->member() == own_.status.name;
            end_earlier_runs(turns, follows_own && turns.restart && is_earlier_restart_over(turns));
            if (follows_own && turns.restart)
                say_once("an earlier restart of this member is still in progress");
            if (!turns.holder || follows_own) continue;
            if (turns.holder->session != session_) {
                say_once("the restart lock is held by " + turns.holder->called());
                // An interrupted run keeps the lock once its command has started. A waiting run
                // frees it when that restart is overdue and the member has been healthy for ten
                // seconds, or has been removed.
                if (!is_restart_lock_abandoned(own_, turns)) holder_troubled_at = Steady::now();
                if (Steady::now() - holder_troubled_at > 2 * settling)
                    end_session(turns.holder->session);
                continue;
            }
            // The token is later than the last one's restart, and than the death of a holder.
            const auto obstacles = find_stop_blockers(own_, own_.status.id, turns.token);
            if (!obstacles.empty()) say_once(join_clauses(obstacles));
            if (!obstacles.empty() || !was_calm) continue;
            if (was_checked) remember_own_note(turns);
            if (was_checked && announce_restart()) return std::nullopt;
            if (!passes(options_.check)) return "the --check command failed";
            is_checked = true;
        }
    }

    // One whose answer was lost may stand, and the others would count the wait as restart.
    bool takes_back_announcement(const RestartQueue& turns) {
        if (!turns.restart || turns.holder->session != session_) return false;
        static_cast<void>(client_.call(end_restart_call(own_.status.name, session_)));
        return true;
    }

    // One attempt only: what was seen of the others gets old.
    bool announce_restart() {
        Call begin =
            begin_restart_call(own_.status.name, session_,
                               {.ready_within = options_.ready_within, .boot = own_.status.boot});
        begin.attempt_limit = patience;
        const auto begun = client_.attempt(begin);
        if (!begun) bear(begun.error());
        if (!begun) return false;
        const auto turns =
            read_restart_queue(client_, {.attempt_limit = patience, .patience = patience}, false, {});
        if (turns && turns->has(session_) && !has_later_run(*turns)) return true;
        static_cast<void>(client_.call(end_restart_call(own_.status.name, session_)));
        return false;
    }

    // None: it has not ended in time.
    std::optional<int> run_until(const std::vector<std::string>& command, Steady::time_point end) {
        auto child = Child::start({.command = command,
                                   .environment = context_.for_command({}),
                                   .signal_mask = signals_.mask_before(),
                                   .signal_when_parent_dies = SIGTERM});
        if (!child) {
            if (&command == &context_.command) keeps_turn_ = false;
            context_.fail("cannot run " + command.front() + ": " +
                          std::strerror(child.error().error));
            throw Ended{child.error().exit_code()};
        }
        for (; Steady::now() < end; pause(std::chrono::milliseconds(10))) {
            if (const auto code = child->poll()) return code;
        }
        child->signal(SIGTERM);
        return std::nullopt;
    }

    bool passes(const std::string& line) {
        return line.empty() ||
               run_until({"sh", "-c", line}, Steady::now() + options_.ready_within) == 0;
    }

    // A start that failed may be tried again by whoever supervises the member.
    bool comes_back(std::uint64_t old_boot, Steady::time_point end) {
        const MemberStatus& status = own_.status;
        std::uint64_t settling_boot = 0;
        for (Steady::time_point settled_at{};; pause()) {
            const bool runs_anew = look() && status.boot != old_boot;
            if (runs_anew && status.ready && back_.boot == 0) back_ = status;
            if (runs_anew && status.ready && options_.goes_back && !is_alone())
                tell_of_going_back();
            const bool is_well = runs_anew && status.ready && status.compared != 0;
            const bool is_settling = is_well && status.boot == settling_boot;
            if (is_well && (is_alone() || (is_settling && Steady::now() >= settled_at)))
                return true;
            if (is_settling) continue;
            if (Steady::now() >= end) return false;
            settling_boot = is_well ? status.boot : 0;
            settled_at = Steady::now() + settling;
        }
    }

    int restart() {
        const std::uint64_t boot = own_.status.boot;
        const bool was_ready = own_.status.ready;
        const auto end = Steady::now() + options_.ready_within;
        context_.say("restarting " + (own_.status.name.empty() ? "the member" : own_.status.name));
        keeps_turn_ = true;
        const int code = run_until(context_.command, end).value_or(exit_by_signal(SIGTERM));
        const bool was_cut_short = code > exit_by_signal(0);
        const bool has_failed = code != 0 && !was_cut_short;
        // A member that never answered has no boot to be told by. One that drains has the old one.
        const auto is_untouched = [&] {
            return look() && own_.status.boot == boot && (own_.status.ready || !was_ready);
        };
        if (has_failed && (boot == 0 || is_untouched())) {
            keeps_turn_ = false;
            return refuse("the restart command failed");
        }
        if (!comes_back(boot, end)) {
            const int ended = end_turn("the member was not ready with a verified state within " +
                                       format_duration(options_.ready_within) + " of its restart");
            // A service manager may still carry out what the command has handed to it.
            keeps_turn_ = keeps_turn_ || was_cut_short;
            return ended;
        }
        if (!passes(options_.verify))
            return end_turn("the member restarted, but the --verify command failed");
        keeps_turn_ = false;
        context_.say(own_.status.name + " is ready, running version " + own_.status.version);
        return exit_success;
    }

    int end_turn(const std::string& why) {
        context_.say(why, Tone::bad);
        // Without the note, only the lock that stays tells the others.
        keeps_turn_ = !leave_note({.why = why, .ends_turn = true});
        return exit_timed_out;
    }

    // The others must not go on to a program that this member was to leave.
    int refuse(const std::string& why) {
        const std::string refusal = "the member was not restarted: " + why;
        context_.say(refusal, Tone::bad);
        if (options_.goes_back && !is_alone()) {
            tell_of_going_back(sent_back + (", but " + refusal));
        } else {
            leave_note({.why = refusal});
        }
        return exit_not_restarted;
    }

    void tell_of_going_back(const std::string& why = sent_back) {
        const bool is_news = !std::exchange(has_told_, true);
        if (!is_news && why == sent_back) return;
        if (!leave_note({.why = why, .ends_turn = true}) && is_news) {
            context_.say("cannot notify the other members, so their restarts will continue",
                         Tone::bad);
        }
    }

    // A lone member gets none: it would count as used, and could not begin anew.
    bool leave_note(const RestartQueue::Note& note) {
        const Call put = put_note_call(own_.status.name, note);
        if (own_.members.size() <= 1) return false;
        if (note.ends_turn) return client_.call(put).has_value();
        const auto turns = read_restart_queue(client_, {.attempt_limit = patience, .patience = patience},
                                      false, own_.members);
        if (!turns || is_own_note_unheeded(*turns)) return false;
        if (!own_note_) remember_own_note(*turns);
        return client_.call(unless_note_changed(put)).has_value();
    }

    // A run that follows a failed one on the same member is its remedy.
    static bool ends_run(const RestartQueue::Note& note, bool is_of_its_member) {
        return note.ends_turn && (!is_of_its_member || note.why.starts_with(sent_back));
    }

    // Another run that the member's note is to end still waits.
    bool is_own_note_unheeded(const RestartQueue& turns) const {
        const auto note = turns.notes.find(own_.status.name);
        if (note == turns.notes.end()) return false;
        const auto is_to_end = [&](const RestartQueue::Place& run) {
            return run.session != session_ && !run.member().empty() &&
                   run.number() < note->second.revision &&
                   ends_run(note->second, run.member() == note->first);
        };
        return std::ranges::any_of(turns.queue, is_to_end) ||
               (turns.holder && !turns.restart && is_to_end(*turns.holder));
    }

    // Another run's note may have yet to end the others' turn.
    Call unless_note_changed(Call call) const {
        if (own_note_ == 0U) call.headers.emplace_back("If-None-Match", "*");
        if (own_note_ > 0U)
            call.headers.emplace_back("If-Match", '"' + std::to_string(*own_note_) + '"');
        return call;
    }

    const Context& context_;
    const RestartOptions& options_;
    SignalQueue signals_{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    Client client_;
    Asked own_{};                   // Its latest answer.
    bool has_no_listener_ = false;  // At the last look.
    std::string mistake_{};         // Why the last look could not have reached it.
    std::string session_{};
    std::uint64_t entered_at_ = 0;             // A revision.
    std::uint64_t earlier_failure_ = 0;        // The token of a restart that had failed by then.
    MemberStatus back_{};                      // When its member was first ready again.
    std::optional<std::uint64_t> own_note_{};  // Its revision as this run last took it up; 0: none.
    std::optional<RestartQueue::Place> watched_{};    // Another member that was seen restarting.
    bool has_told_ = false;                    // Of going back.
    bool is_replaced_ = false;
    bool keeps_turn_ = false;  // The member may be down, so the lock stays when this run ends.
    Steady::time_point renew_at_{};
    std::string said_{};
};

}  // namespace

int run_rolling_restart(const Context& context, const RestartOptions& options) {
    // A reader that leaves must not end a run that has a place. A command inherits no handler.
    if (!is_ignored(SIGPIPE)) std::signal(SIGPIPE, [](int) {});
    return RestartInTurn(context, options).run();
}

}  // namespace gavel::cli
