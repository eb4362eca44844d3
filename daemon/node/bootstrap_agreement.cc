#include "daemon/node/bootstrap_agreement.h"

#include "daemon/node/clock.h"
#include "daemon/startup/bootstrap.h"
#include "proto/levels.h"

namespace gavel::daemon {

void BootstrapAgreement::begin() {
    lifecycle_.begin_agreement(monotonic_now());
    bootstrap_.emplace(paxos::MemberId{member_.id()}, options_.initial_members.size(),
                       options_.begins_by_clock ? core::base_at(wall_now(), random_number()) : 0);
    advance();
}

void BootstrapAgreement::advance() {
    constexpr std::chrono::milliseconds repeat_interval{50};
    if (!bootstrap_ || lifecycle_.is_leaving()) return;
    const auto base = bootstrap_->base();
    if (!base && Clock::now() - sent_at_ < repeat_interval) return;
    sent_at_ = Clock::now();
    if (base) disk_.mark_now(bootstrap_->level_to_mark());
    if (base.value_or(0) != 0) member_.begin_at(*base, disk_);
    const auto message = base ? core::decided_base(member_.globals()) : bootstrap_->wish();
    for (const auto& initial : options_.initial_members) {
        if (initial.id != member_.id()) send({initial.id}, message);
    }
    if (!base) return;
    bootstrap_.reset();
    callbacks_.on_agreed();
}

void BootstrapAgreement::on_base(paxos::MemberId from, const proto::BootstrapBase& message) {
    if (bootstrap_) {
        bootstrap_->on_base(from, message);
        advance();
    } else if (member_.core() != nullptr && !message.is_decided) {
        send(from, core::decided_base(member_.globals()));
    }
}

void BootstrapAgreement::send(paxos::MemberId to, proto::BootstrapBase message) const {
    message.version = proto::with_levels(options_.version, statemachine::newest_level);
    message.marked = disk_.marked();
    callbacks_.send(to, std::move(message));
}

}  // namespace gavel::daemon
