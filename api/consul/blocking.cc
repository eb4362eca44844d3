#include "api/consul/blocking.h"

#include "api/access/gate.h"
#include "api/consul/turns.h"
#include "api/resources/resources.h"
#include "api/watch/watch_hub.h"

namespace gavel::api::consul {
namespace {

// One read from its first look to its answer. The hub keeps it while it is held, and the query
// under way while it looks.
class HeldRead : public WatchHub::Watcher, public std::enable_shared_from_this<HeldRead> {
public:
    HeldRead(CallPtr call, const ReadWish& wish, Question question)
        : call_(std::move(call)), wish_(wish), question_(std::move(question)) {}

    void begin() {
        if (call_->is_gone()) return;
        const auto bound = std::make_shared<Bound>();
        bound_ = bound;
        call_->watching = {this, [bound, weak = weak_from_this()](void*) {
                               *bound = {};
                               if (const auto self = weak.lock()) self->leave_hub();
                           }};
        if (wish_.index != 0) {
            bound->place = call_->services.waits.take();
            if (!bound->place)
                return respond(call_, {ProblemCode::overloaded,
                                       "too many requests are waiting on this member; retry later "
                                       "or use another member"});
            bound->end = after(wish_.wait, &HeldRead::on_time_up);
        }
        look({.is_stale = wish_.is_stale, .is_last = wish_.index == 0});
    }

    void on_changes(const Matched&) override { look_again(); }
    void on_passed_over() override { look_again(); }
    void on_end() override { look_again(); }
    void on_tick(std::chrono::steady_clock::time_point) override {}
    void on_access_changed() override {
        if (objection_now(*call_) || rights_now() != rights_) look_again();
    }

private:
    static constexpr std::chrono::milliseconds glance_interval{250};
    static constexpr std::chrono::milliseconds retry_interval{100};
    static constexpr int failures_max = 50;
    static constexpr statemachine::Revision outsider_index = 1;  // Consul's clients reject 0.

    // The call keeps these until it is answered or gone: a read itself may end on the core thread.
    struct Bound {
        std::shared_ptr<void> place{};
        Timer end{};
        Turns::Turn turn{};
        Timer retry{};
    };
    struct Way {
        bool is_stale{};
        bool is_last{};
        bool is_large{};
        Turns::Where where{};  // Of a large one.
        int failures{};
    };
    struct Seen {
        bool lacks_level{};
        bool takes_long{};
        statemachine::Revision index{};
        Answering answer{};  // None: it is to be held.
    };

    // The first look was confirmed, and this member has only gone on since.
    void look_again() { look({.is_stale = true, .is_last = call_->services.hub.stopped()}); }

    void look(Way way) {
        const auto self = shared_from_this();
        leave_hub();
        rights_ = rights_now();
        const core::ReadOptions options{.stale = way.is_stale,
                                        .timeout = call_->services.options.request_timeout,
                                        .large = way.is_large,
                                        .watches = !way.is_last};
        attention_ = way.is_last ? nullptr : call_->services.hub.attend();
        query(
            call_, options,
            [self, way](const statemachine::Machine& state) { return self->see(state, way); },
            [self, way](const CallPtr&, const Seen& seen, std::uint64_t applied) {
                self->on_seen(way, seen, applied);
            },
            [self, way](const CallPtr&, core::Failure failure) { self->on_failure(way, failure); });
    }

    // Other large reads may fill the core's line for a moment. The read keeps its turn meanwhile.
    void on_failure(Way way, const core::Failure& failure) {
        const auto bound = bound_.lock();
        const bool may_pass = way.is_large && failure.kind == core::Failure::Kind::overloaded &&
                              !call_->services.hub.stopped();
        if (!bound || !may_pass || ++way.failures == failures_max)
            return respond(call_, to_problem(failure, false));
        bound->retry = call_->services.mailbox.after(
            retry_interval, [self = shared_from_this(), way] { self->look(way); });
    }

    statemachine::Ptr<statemachine::Rights> rights_now() const {
        return identify(*call_->services.gateway.access(), call_->pass.shown).rights;
    }

    void look_in_turn(bool is_last, Turns::Where where) {
        attention_ = nullptr;
        call_->services.turns.take(
            call_->services.mailbox, where,
            [self = shared_from_this(), is_last, where](Turns::Turn turn) {
                const auto bound = self->bound_.lock();
                if (!bound || self->call_->is_gone()) return;
                bound->turn = std::move(turn);
                self->look(
                    {.is_stale = true, .is_last = is_last, .is_large = true, .where = where});
            });
    }

    // On the core thread.
    Seen see(const statemachine::Machine& state, const Way& way) const {
        if (state.globals().level < statemachine::consul_level) return {.lacks_level = true};
        if (!way.is_large && question_.is_large && question_.is_large(state))
            return {.takes_long = true};
        Indexes indexes = question_.indexes(state);
        if (question_.is_a_list) {
            const auto rights = rights_in(state, call_->pass);
            if (state.access()->is_on() && are_of_an_outsider(rights.get()))
                return see_as_outsider(state, way);
            indexes = {std::max(indexes.told, rights->revision()),
                       std::max(indexes.changed, rights->revision())};
        }
        if (!way.is_last && indexes.changed <= wish_.index) return {};
        return {.index = indexes.told, .answer = question_.take(state)};
    }

    // Session IDs derive from revisions, so neither the index nor whether the query blocks may
    // depend on the revision.
    Seen see_as_outsider(const statemachine::Machine& state, const Way& way) const {
        if (!way.is_last && wish_.index == outsider_index) return {};
        return {.index = outsider_index, .answer = question_.take(state)};
    }

    void on_seen(Way way, const Seen& seen, statemachine::Revision applied) {
        const auto bound = bound_.lock();
        if (!bound || call_->is_gone()) return;
        if (seen.lacks_level)
            return respond(call_,
                           to_problem(core::Failure{core::Failure::Kind::needs_level}, false));
        if (seen.takes_long) return look_in_turn(way.is_last, Turns::Where::in_line);
        if (seen.answer) return answer(way, seen);
        bound->turn = nullptr;
        WatchHub& hub = call_->services.hub;
        if (hub.stopped()) return look_again();
        if (is_time_up_) return look_last();
        hub.advance(applied);
        hub.add(question_.filter, shared_from_this(), std::move(attention_));
        is_held_ = true;
        seen_at_ = applied;
        if (question_.filter.names() == 0) glance_ = after(glance_interval, &HeldRead::on_glance);
    }

    void answer(Way way, const Seen& seen) {
        Done done{[call = call_, index = seen.index, is_stale = wish_.is_stale](Response response) {
            call->respond(with_index(std::move(response), index, contact_of(*call, is_stale)));
        }};
        if (way.is_large && way.where == Turns::Where::in_line)
            done.lacks_room = [self = shared_from_this()] { self->step_aside(); };
        seen.answer(call_, done);
    }

    void step_aside() {
        if (const auto bound = bound_.lock()) bound->turn = nullptr;
        look_in_turn(true, Turns::Where::aside);
    }

    Timer after(std::chrono::milliseconds delay, void (HeldRead::*step)()) {
        return call_->services.mailbox.after(delay, [weak = weak_from_this(), step] {
            if (const auto self = weak.lock()) (*self.*step)();
        });
    }

    void on_glance() {
        if (call_->services.gateway.applied() != seen_at_) return look_again();
        glance_ = after(glance_interval, &HeldRead::on_glance);
    }

    void on_time_up() {
        is_time_up_ = true;
        if (is_held_) look_last();
    }

    // It is confirmed again: a member that is cut off must not say that nothing changed.
    void look_last() { look({.is_stale = wish_.is_stale, .is_last = true}); }

    void leave_hub() {
        is_held_ = false;
        glance_.reset();
        call_->services.hub.remove(this);
    }

    const CallPtr call_;
    const ReadWish wish_;
    const Question question_;
    std::weak_ptr<Bound> bound_;
    WatchHub::Attention attention_;
    Timer glance_;
    statemachine::Ptr<statemachine::Rights> rights_;
    bool is_held_{};
    bool is_time_up_{};
    statemachine::Revision seen_at_{};
};

// Clients take an error for the loss of their lock, so an answer waits some 30 s for its room.
void render_in_turn(const CallPtr& call, std::size_t bytes, const std::function<void()>& answer,
                    const std::function<void()>& lacks_room, int tries_left = 300) {
    call->services.mailbox.in_turn(std::min(bytes, page_bytes_max), [=] {
        if (call->is_gone()) return;
        if (call->services.answers.has_room_for(bytes)) return answer();
        if (tries_left == 0 || call->services.hub.stopped())
            return respond(call, no_room_for_answer());
        if (lacks_room) return lacks_room();
        const auto timer = std::make_shared<Timer>();  // Its own task keeps it.
        *timer = call->services.mailbox.after(
            std::chrono::milliseconds(100), [timer, call, bytes, answer, tries_left] {
                render_in_turn(call, bytes, answer, {}, tries_left - 1);
            });
    });
}

}  // namespace

Answering rendered(std::size_t bytes, std::function<Response(const Call&)> render) {
    const auto shared = std::make_shared<decltype(render)>(std::move(render));
    return [bytes, shared](const CallPtr& call, const Done& done) {
        if (bytes <= Budget::small_bytes) return done.answer((*shared)(*call));
        render_in_turn(
            call, bytes, [call, shared, done] { done.answer((*shared)(*call)); }, done.lacks_room);
    };
}

void answer_blocking(const CallPtr& call, const ReadWish& wish, Question question) {
    std::make_shared<HeldRead>(call, wish, std::move(question))->begin();
}

std::optional<ReadWish> wish_or_refuse(const CallPtr& call) {
    const auto wish = read_wish(*call, Wishes(call->request.query()));
    if (wish) return *wish;
    refuse(call, wish.error());
    return std::nullopt;
}

void refuse_query(const CallPtr& call, const Refusal& refusal) {
    call->respond(with_index(text_answer(refusal), 1, {.knows_leader = false}));
}

}  // namespace gavel::api::consul
