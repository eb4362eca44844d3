#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/access/redaction.h"
#include "api/call.h"
#include "api/json/json.h"
#include "api/names.h"
#include "api/problem.h"
#include "api/query.h"
#include "api/request_input.h"
#include "base/result.h"

// The resources' side of the table of routes, and what they share. Each handler answers its call,
// at once or later, exactly once.
namespace gavel::api {

// sessions.cc
void open_session(const CallPtr& call);
void list_sessions(const CallPtr& call);
void get_session(const CallPtr& call);
void keep_session_alive(const CallPtr& call);
void end_session(const CallPtr& call);

// locks.cc, lock_changes.cc
void acquire_lock(const CallPtr& call);
void acquire_locks(const CallPtr& call);
void release_lock(const CallPtr& call);
void resume_locks(const CallPtr& call);
void explain_lock(const CallPtr& call);
void list_locks(const CallPtr& call);

// runs.cc
void list_jobs(const CallPtr& call);
void get_job(const CallPtr& call);
void forget_job(const CallPtr& call);

// config.cc
void get_key(const CallPtr& call);
void put_key(const CallPtr& call);
void delete_key(const CallPtr& call);

// key_list.cc, folder_list.cc
void list_keys(const CallPtr& call);
void list_folder(const CallPtr& call);
// Returns null if the range has no key after that name.
statemachine::Ptr<statemachine::KeyValue> first_key_in(const statemachine::Machine& state,
                                                       const statemachine::NameRange& range,
                                                       const std::string& after);

// transactions.cc
void transact(const CallPtr& call);
// batch.cc
void run_batch(const CallPtr& call);
// history.cc
void get_history(const CallPtr& call);
void erase_history(const CallPtr& call);
// prefix_history.cc
void get_revision(const CallPtr& call);
void get_log(const CallPtr& call);
void get_diff(const CallPtr& call);
void list_deleted_keys(const CallPtr& call);

// rollback.cc
void roll_back(const CallPtr& call);

// apply.cc, tags.cc
void apply_tree(const CallPtr& call);
void list_tags(const CallPtr& call);
void set_tag(const CallPtr& call);
void remove_tag(const CallPtr& call);

// schemas.cc
void list_schemas(const CallPtr& call);
void get_schema(const CallPtr& call);
void set_schema(const CallPtr& call);
void remove_schema(const CallPtr& call);

// quotas.cc: of everything, or of the prefix in the path.
void list_quotas(const CallPtr& call);
void set_quota(const CallPtr& call);
void remove_quota(const CallPtr& call);

// watch.cc
void watch(const CallPtr& call);
void stream_events(const CallPtr& call);

// pulse.cc, latest_changes.cc
void get_pulse(const CallPtr& call);
void list_latest_changes(const CallPtr& call);

// members.cc
void list_members(const CallPtr& call);
void get_member(const CallPtr& call);
std::string_view to_string(statemachine::Role role);
// The number in the path. What is no number at all names no member, and is answered so.
std::optional<statemachine::MemberNumber> member_of(const CallPtr& call);
Problem lack_of_state();
// member_responses.cc
const core::MemberView* view_of_member(const core::Status& status, statemachine::MemberNumber id);
// These respond to a change that is decided.
void answer_added(const CallPtr& call, const statemachine::MembersChanged& changed, bool joins);
// It waits within the time of a call that came `since`. `instead` takes the place of the success.
void answer_once_settled(
    const CallPtr& call, const statemachine::MembersChanged& changed,
    std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now(),
    std::optional<core::Failure> instead = {});
// member_changes.cc
void add_member(const CallPtr& call);
void replace_voters(const CallPtr& call);
void promote_member(const CallPtr& call);
void demote_member(const CallPtr& call);
void update_member(const CallPtr& call);
void remove_member(const CallPtr& call);

// access.cc
void get_access(const CallPtr& call);
void enable_access(const CallPtr& call);
void explain_access(const CallPtr& call);
// access_documents.cc
void list_policies(const CallPtr& call);
void get_policy(const CallPtr& call);
void set_policy(const CallPtr& call);
void remove_policy(const CallPtr& call);
void list_identities(const CallPtr& call);
void get_identity(const CallPtr& call);
void set_identity(const CallPtr& call);
void remove_identity(const CallPtr& call);
void list_issuers(const CallPtr& call);
void get_issuer(const CallPtr& call);
void put_issuer(const CallPtr& call);
void delete_issuer(const CallPtr& call);
// tokens.cc
void list_tokens(const CallPtr& call);
void create_token(const CallPtr& call);
void revoke_token(const CallPtr& call);
void invite_member(const CallPtr& call);
void rotate_token(const CallPtr& call);
void sign_in(const CallPtr& call);

// upgrade.cc
void upgrade(const CallPtr& call);

// leader.cc
void hand_leadership_over(const CallPtr& call);

// backup.cc
void get_backup(const CallPtr& call);
void confirm_backup(const CallPtr& call);

// status.cc, health.cc, metrics.cc, documents.cc, web_ui.cc
void get_status(const CallPtr& call);
void get_health(const CallPtr& call);
void get_livez(const CallPtr& call);
void get_readyz(const CallPtr& call);
void get_metrics(const CallPtr& call);
void get_openapi_yaml(const CallPtr& call);
void get_openapi_json(const CallPtr& call);
void get_page(const CallPtr& call);
void get_page_file(const CallPtr& call);

// Shared by the resources (resources.cc). Writes go through api/write/write.h.

void respond(const CallPtr& call, const Problem& problem);
// Responds with the failure. Unlike that of a write, its text ignores the Idempotency-Key.
void respond_to_failure(const CallPtr& call, core::Failure failure);
// Records the denial for the audit log, and returns its response.
Response denial_response(Call& call, const Problem& problem);
// Sends the denial as the response, or closes the call's stream with it.
void deny_request(const CallPtr& call, const Problem& problem);

// `expires_in`, when it is known of this session.
void write_expires_in(JsonWriter& json, const core::Leases& leases,
                      statemachine::SessionId session);

// Who changes something and why, as the header fields Gavel-Author and Gavel-Reason say: nobody
// has checked it.
struct Note {
    std::string author{};
    std::string reason{};
};
Result<Note, Problem> note_of(const Call& call);

// Why a command did not do what was asked, or what it did is over. Of a first try, whose answer is
// kept under the call's Idempotency-Key, the problem says so: the same request gets no other one.
Problem refusal(const Call& call, const core::Executed& executed);
// The same of an outcome that the resource has its own words for.
Problem refusal(const Call& call, const core::Executed& executed, Problem problem);

// Of a schema or a quota: the call has "If-Match: *".
bool only_replaces(const Call& call);
Problem nothing_to_replace();
// Returns the response to setting or removing a schema or a quota.
Response rule_response(const Call& call, const core::Executed& executed, Problem not_found);

// The consistency, min_revision and timeout that the call's parameters ask for.
Result<core::ReadOptions, Problem> read_options(const Call& call);

// Answers a read with what `make` makes of about so many bytes. A large answer is made in its turn,
// and refused when it finds no room or its turn comes too late.
void answer_in_turn(const CallPtr& call, std::size_t bytes, std::function<Response()> make);
Problem no_room_for_answer();
// A write is done and cannot be refused: its answer waits for room, until it is late.
void answer_write_in_turn(const CallPtr& call, std::size_t bytes, std::function<Response()> make,
                          std::chrono::steady_clock::time_point late);

// What was read says by bytes() if it may be large.
template <class Taken>
std::size_t bytes_to_tell(const Taken& taken) {
    if constexpr (requires { taken.bytes(); }) return taken.bytes();
    return 0;
}
inline constexpr std::size_t item_bytes = 160;  // Of an item of a list beside its texts, about.
std::size_t bytes_to_tell(const statemachine::Ptr<statemachine::KeyValue>& value);
template <class Item>
std::size_t bytes_to_tell(const std::vector<Item>& items) {
    std::size_t bytes = 0;
    for (const Item& item : items) bytes += item_bytes + bytes_to_tell(item);
    return bytes;
}

// On the core thread, before anything is read. True: that state forbids the call, which is refused.
bool is_refused_by(const statemachine::Machine& state, const CallPtr& call);

// Reads the state: `take` copies out, on the core thread, what `then` needs, on the HTTP thread.
// `refused` is called instead, also there, when the state could not be read. `then` may start a
// watch: exactly the changes above the slot that the query ran at come after it.
template <class Take, class Then, class Refused>
void query(const CallPtr& call, core::ReadOptions options, Take take, Then then, Refused refused) {
    call->services.gateway.read(
        options, [call, take, then, refused](const statemachine::Machine* state,
                                             std::optional<core::Failure> failure) {
            auto& mailbox = call->services.mailbox;
            if (state == nullptr) {
                mailbox.post([call, refused, why = failure.value_or(core::Failure{})] {
                    refused(call, why);
                });
                return;
            }
            if (is_refused_by(*state, call)) return;
            mailbox.post_fenced([call, then, taken = take(*state), applied = state->revision()] {
                call->revision = applied;
                then(call, taken, applied);
            });
        });
}
// This overload responds with the failure if the state could not be read.
template <class Take, class Then>
void query(const CallPtr& call, core::ReadOptions options, Take take, Then then) {
    query(call, options, std::move(take), std::move(then), respond_to_failure);
}

// Reads, and answers with what `render` makes of it.
template <class Take, class Render>
void read(const CallPtr& call, core::ReadOptions options, Take take, Render render) {
    // The core thread would have to fetch call->auth from another processor's cache.
    auto passed = authorising_state(call->auth);
    auto ask = [call, take, render, passed = std::move(passed)](
                   const statemachine::Machine* state, std::optional<core::Failure> failure) {
        auto& mailbox = call->services.mailbox;
        if (state == nullptr) {
            mailbox.post(
                [call, why = failure.value_or(core::Failure{})] { respond_to_failure(call, why); });
            return;
        }
        if (state->access() != passed && is_refused_by(*state, call)) return;
        mailbox.post([call, render, taken = take(*state), applied = state->revision()]() mutable {
            call->revision = applied;
            const std::size_t bytes = bytes_to_tell(taken);
            if (bytes <= Budget::small_bytes) return call->respond(render(*call, taken));
            answer_in_turn(call, bytes, [call, render, taken = std::move(taken)] {
                return render(*call, taken);
            });
        });
    };
    call->services.mailbox.read_with_others(options, std::move(ask));
}
template <class Take, class Render>
void read(const CallPtr& call, Take take, Render render) {
    const auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    read(call, *options, std::move(take), std::move(render));
}

// The same, and `render` is also told the leases of the sessions that `sessions_of` finds in what
// was read: by the leader, after the read. A stale read asks nobody, and is told none.
void with_leases(const CallPtr& call, std::vector<statemachine::SessionId> sessions,
                 std::function<void(const core::Leases& leases)> then);
template <class Take, class SessionsOf, class Render>
void read_with_leases(const CallPtr& call, Take take, SessionsOf sessions_of, Render render) {
    const auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    query(call, *options, std::move(take),
          [sessions_of, render, stale = options->stale](const CallPtr& back, const auto& taken,
                                                        std::uint64_t) {
              auto sessions = stale ? std::vector<statemachine::SessionId>() : sessions_of(taken);
              with_leases(
                  back, std::move(sessions), [back, render, taken](const core::Leases& leases) {
                      answer_in_turn(back, bytes_to_tell(taken), [back, render, taken, leases] {
                          return render(*back, taken, leases);
                      });
                  });
          });
}

// Calls `then` with the member's status, on the HTTP thread.
using StatusThen = std::function<void(const CallPtr& call, const core::Status& status)>;
void look_at_status(const CallPtr& call, StatusThen then);
// The same after a delay, unless the client has disconnected by then.
void look_at_status_after(const CallPtr& call, std::chrono::milliseconds delay, StatusThen then);
// Answers with what `render` makes of the member's status.
void with_status(const CallPtr& call,
                 std::function<Response(const Call&, const core::Status&)> render);

// What one page or long poll answers with, about: the rest is had by asking again. Larger answers,
// to many clients at once, would take a member's memory and hold up everybody else. Counted as it
// is written: JSON makes up to six bytes of one.
inline constexpr std::size_t page_bytes_max = 4 << 20;

// Lists: at most this many, after that name; read one more than `limit` to know if there are more.
struct Page {
    std::size_t limit{};
    std::string after{};
};
Result<Page, Problem> page(const Call& call);
// The same for a list of the names that begin with `prefix`, and the cursor behind one of them.
Result<Page, Problem> page_of_names(const Call& call, std::string_view prefix);
std::string place_of_name(std::string name);
Problem foreign_cursor();
// What the page behind a cursor that names a revision is read with: `then` is called once that is
// reached here, at once where it is. One that is yet to come is no cursor that was given out.
void reach(const CallPtr& call, core::ReadOptions options, statemachine::Revision cursor,
           std::function<void(const CallPtr& call, const core::ReadOptions& options)> then);
// The same for a list whose pages are all read as of one revision: its cursors begin with that.
struct PageAt {
    std::size_t limit{};
    std::string after{};
    std::optional<statemachine::Revision> revision{};  // None: a first page, as of now.
};
Result<PageAt, Problem> page_at(const Call& call, std::string_view prefix);
std::string place_at(statemachine::Revision revision, std::string_view after);
// Ends the list and the document that it stands in. What follows `last` is on the next page; empty:
// there is none.
Response end_page(JsonWriter& json, const Call& call, std::string_view last);

Response problem_response(const Call& call, const Problem& problem);

}  // namespace gavel::api
