#include "api/consul/blocking.h"

#include <utility>

#include "api/access/authorisation.h"
#include "api/access/limits.h"
#include "api/cluster_contact.h"
#include "api/consul/messages.h"
#include "api/resources/resources.h"
#include "api/watch/watch_hub.h"

namespace gavel::api::consul {
namespace {

// One blocking read, from its first query to its response. The hub keeps it alive while it is
// blocked, and the query does so while it is in flight.
class BlockingRead : public WatchHub::Watcher, public std::enable_shared_from_this<BlockingRead> {
public:
    BlockingRead(CallPtr call, const ReadParameters& read_params, BlockingQuery blocking)
        : call_(std::move(call)), read_params_(read_params), query_(std::move(blocking)) {}

    void start() {
        if (call_->is_gone()) return;
        const auto resources = std::make_shared<CallResources>();
        resources_ = resources;
        call_->watching = {this, [resources, weak = weak_from_this()](void*) {
                               *resources = {};
                               if (const auto self = weak.lock()) self->leave_hub();
                           }};
        if (read_params_.index != 0) {
            auto slot = take_slot(*call_);
            if (!slot) return respond(call_, slot.error());
            resources->wait_slot = *std::move(slot);
            resources->deadline = after(read_params_.wait, &BlockingRead::on_timeout);
        }
        run_query({.is_stale = read_params_.is_stale, .is_last = read_params_.index == 0});
    }

    void on_changes(const Matched&) override { requery(); }
    void on_passed_over() override { requery(); }
    void on_end() override { requery(); }
    void on_tick(std::chrono::steady_clock::time_point) override {
        if (!is_blocked_ || read_params_.is_stale || !call_->services.gateway.is_cut_off()) return;
        const auto self = shared_from_this();
        leave_hub();
        respond(call_, cut_off());
    }
    std::optional<statemachine::TokenId> token() const override { return call_->auth.token_id(); }
    void on_access_changed() override {
        if (recheck_access(*call_) || current_rights(*call_) != rights_) requery();
    }

private:
    static constexpr std::chrono::milliseconds poll_interval{250};
    static constexpr std::chrono::milliseconds retry_interval{100};
    static constexpr int failures_max = 50;
    static constexpr statemachine::Revision no_access_index = 1;  // Consul's clients reject 0.

    // The call owns these until it responds or disconnects, because the read itself may be
    // destroyed on the core thread.
    struct CallResources {
        RequestSlot wait_slot{};
        Timer deadline{};
        PermitQueue::Permit permit{};
        Timer retry{};
    };
    struct Attempt {
        bool is_stale{};
        bool is_last{};
        bool is_large{};
        bool is_deferred{};  // This applies only to a large read.
        int failures{};
    };
    struct Observation {
        bool is_large{};
        statemachine::Revision index{};
        Responder responder{};  // This is unset if the read must block.
    };

    // A stale read suffices, because the first read was confirmed and this member has only advanced
    // since.
    void requery() { run_query({.is_stale = true, .is_last = call_->services.hub.stopped()}); }

    void run_query(Attempt attempt) {
        const auto self = shared_from_this();
        leave_hub();
        rights_ = current_rights(*call_);
        const core::ReadOptions options{.stale = attempt.is_stale,
                                        .timeout = call_->services.options.request_timeout,
                                        .large = attempt.is_large,
                                        .watches = !attempt.is_last};
        attention_ = attempt.is_last ? nullptr : call_->services.hub.attend();
        query(
            call_, options,
            [self, attempt](const statemachine::Machine& state) {
                return self->observe(state, attempt);
            },
            [self, attempt](const CallPtr&, const Observation& observation, std::uint64_t applied) {
                self->on_observation(attempt, observation, applied);
            },
            [self, attempt](const CallPtr&, core::Failure failure) {
                self->on_failure(attempt, failure);
            });
    }

    // Other large reads may briefly fill the core's queue. The read keeps its permit while it
    // retries.
    void on_failure(Attempt attempt, const core::Failure& failure) {
        const auto resources = resources_.lock();
        const bool is_transient = attempt.is_large &&
                                  failure.kind == core::Failure::Kind::overloaded &&
                                  !call_->services.hub.stopped();
        if (!resources || !is_transient || ++attempt.failures == failures_max)
            return respond_to_failure(call_, failure);
        resources->retry = call_->services.mailbox.after(
            retry_interval, [self = shared_from_this(), attempt] { self->run_query(attempt); });
    }

    void queue_large_read(bool is_last, bool is_deferred) {
        attention_ = nullptr;
        LargeReadLimiter& queues = call_->services.large_reads;
        (is_deferred ? queues.deferred : queues.normal)
            .acquire([self = shared_from_this(), is_last, is_deferred](PermitQueue::Permit permit) {
                const auto resources = self->resources_.lock();
                if (!resources || self->call_->is_gone()) return;
                resources->permit = std::move(permit);
                self->run_query({.is_stale = true,
                                 .is_last = is_last,
                                 .is_large = true,
                                 .is_deferred = is_deferred});
            });
    }

    // This runs on the core thread.
    Observation observe(const statemachine::Machine& state, const Attempt& attempt) const {
        if (!attempt.is_large && query_.is_large && query_.is_large(state))
            return {.is_large = true};
        Indexes indexes = query_.indexes(state);
        if (query_.is_list) {
            const auto rights = rights_in(state, call_->auth);
            // Session IDs derive from revisions, so such a caller must not learn one.
            if (state.access()->is_on() && has_no_access(rights.get()))
                return {.index = no_access_index, .responder = query_.read_result(state)};
            if (!rights->allows(query_.needed_to_wait))
                indexes = {no_access_index, no_access_index};
            indexes = {std::max(indexes.reported, rights->revision()),
                       std::max(indexes.changed, rights->revision())};
        }
        if (!attempt.is_last && indexes.changed <= read_params_.index) return {};
        return {.index = indexes.reported, .responder = query_.read_result(state)};
    }

    void on_observation(Attempt attempt, const Observation& observation,
                        statemachine::Revision applied) {
        const auto resources = resources_.lock();
        if (!resources || call_->is_gone()) return;
        if (observation.is_large) return queue_large_read(attempt.is_last, /*is_deferred=*/false);
        if (observation.responder) return send_result(attempt, observation);
        resources->permit = nullptr;
        WatchHub& hub = call_->services.hub;
        if (hub.stopped()) return requery();
        if (has_timed_out_) return run_last_query();
        hub.advance(applied);
        hub.add(query_.filter, shared_from_this(), std::move(attention_));
        is_blocked_ = true;
        observed_at_ = applied;
        if (query_.filter.names() == 0) poll_timer_ = after(poll_interval, &BlockingRead::on_poll);
    }

    void send_result(Attempt attempt, const Observation& observation) {
        ResponseSink sink{[call = call_, index = observation.index,
                           is_stale = read_params_.is_stale](Response response) {
            call->respond(with_index(std::move(response), index, leader_contact(*call, is_stale)));
        }};
        if (attempt.is_large && !attempt.is_deferred)
            sink.on_budget_exhausted = [self = shared_from_this()] { self->defer(); };
        observation.responder(call_, sink);
    }

    void defer() {
        if (const auto resources = resources_.lock()) resources->permit = nullptr;
        queue_large_read(true, /*is_deferred=*/true);
    }

    Timer after(std::chrono::milliseconds delay, void (BlockingRead::*step)()) {
        return call_->services.mailbox.after(delay, [weak = weak_from_this(), step] {
            if (const auto self = weak.lock()) (*self.*step)();
        });
    }

    void on_poll() {
        if (call_->services.gateway.applied() != observed_at_) return requery();
        poll_timer_ = after(poll_interval, &BlockingRead::on_poll);
    }

    void on_timeout() {
        has_timed_out_ = true;
        if (is_blocked_) run_last_query();
    }

    // The last read is confirmed again, because a partitioned member must not report that nothing
    // changed.
    void run_last_query() { run_query({.is_stale = read_params_.is_stale, .is_last = true}); }

    void leave_hub() {
        is_blocked_ = false;
        poll_timer_.reset();
        call_->services.hub.remove(this);
    }

    const CallPtr call_;
    const ReadParameters read_params_;
    const BlockingQuery query_;
    std::weak_ptr<CallResources> resources_;
    WatchHub::Attention attention_;
    Timer poll_timer_;
    statemachine::Ptr<statemachine::Rights> rights_;
    bool is_blocked_{};
    bool has_timed_out_{};
    statemachine::Revision observed_at_{};
};

// Clients treat an error as the loss of their lock, so a response waits about 30 s for the response
// budget.
void render_within_budget(const CallPtr& call, std::size_t bytes,
                          const std::function<void()>& send_result,
                          const std::function<void()>& on_budget_exhausted, int tries_left = 300) {
    call->services.mailbox.in_turn(std::min(bytes, page_bytes_max), [=] {
        if (call->is_gone()) return;
        if (call->services.answers.has_room_for(bytes)) return send_result();
        if (tries_left == 0 || call->services.hub.stopped())
            return respond(call, no_room_for_answer());
        if (on_budget_exhausted) return on_budget_exhausted();
        const auto timer = std::make_shared<Timer>();  // The task keeps its own timer alive.
        *timer = call->services.mailbox.after(
            std::chrono::milliseconds(100), [timer, call, bytes, send_result, tries_left] {
                render_within_budget(call, bytes, send_result, {}, tries_left - 1);
            });
    });
}

}  // namespace

Responder make_responder(std::size_t bytes, std::function<Response(const Call&)> render) {
    const auto shared = std::make_shared<decltype(render)>(std::move(render));
    return [bytes, shared](const CallPtr& call, const ResponseSink& sink) {
        if (bytes <= Budget::small_bytes) return sink.send((*shared)(*call));
        render_within_budget(
            call, bytes, [call, shared, sink] { sink.send((*shared)(*call)); },
            sink.on_budget_exhausted);
    };
}

void run_blocking_query(const CallPtr& call, const ReadParameters& read_params,
                        BlockingQuery blocking) {
    statemachine::Permissions needs;
    if (read_params.index != 0) needs.push_back(blocking.needed_to_wait);
    const auto read = std::make_shared<BlockingRead>(call, read_params, std::move(blocking));
    if (needs.empty()) return read->start();
    require_rights(call, std::move(needs), [read](const CallPtr&) { read->start(); });
}

std::optional<ReadParameters> read_parameters_or_fail(const CallPtr& call) {
    const auto read_params = parse_read_parameters(*call, QueryString(call->request.query()));
    if (read_params) return *read_params;
    send_error(call, read_params.error());
    return std::nullopt;
}

void send_query_error(const CallPtr& call, const ErrorReply& error) {
    call->respond(with_index(text_response(error), 1, {.knows_leader = false}));
}

}  // namespace gavel::api::consul
