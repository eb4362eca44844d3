#include "statemachine/sessions.h"

#include <utility>

#include "base/invariant.h"
#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {

std::optional<Outcome> Sessions::forbids_another(const Step& step) const {
    if (step.spares_room) return StorageFull{};
    // One that is ending has its room still.
    const std::size_t present = sessions_.size() + ending_.size();
    if (present >= limits_.sessions + step.reserve(limits_)) {
        return LimitReached{LimitReached::What::sessions};
    }
    if (const std::uint64_t own_max = step.allowance().sessions; own_max != 0) {
        // Below level 8, the sessions that are ending did not count.
        const std::uint64_t own = step.level >= tenant_level ? step.usage->of(step.owner()).sessions
                                                             : count_of(step.owner());
        if (own >= own_max) return LimitReached{LimitReached::What::own_sessions};
    }
    if (auto no = quotas_.forbids_session(present)) return *std::move(no);
    return std::nullopt;
}

Outcome Sessions::open(Step& step, const OpenSession& command) {
    if (auto no = forbids_another(step)) return *std::move(no);

    const SessionId id = step.revision;
    auto session =
        std::make_shared<const Session>(Session{.id = id,
                                                .name = command.name,
                                                .ttl = command.ttl,
                                                .lock_delay = command.lock_delay,
                                                .metadata = command.metadata,
                                                .created_at = step.time,
                                                .ends_with_locks = command.ends_with_locks,
                                                .owner = step.owner(),
                                                .consul = command.consul});
    const Charge charge = charge_of(*session);
    if (const auto exceeded = step.exceeded_limit(session->owner, charge.amount)) return *exceeded;
    step.usage->add(charge);
    if (session->consul) step.changes_consul_session = true;
    if (session->owner != anonymous_id) note_owner(*session);
    step.rows.put(session_row(id), session);
    sessions_.emplace_hint(sessions_.end(), id, std::move(session));
    return SessionOpened{id};
}

void Sessions::end(Step& step, SessionId id, ReleaseReason reason) {
    const auto at = sessions_.find(id);
    invariant(at != sessions_.end(), "only a session that lives is ended");
    RowKey row = session_row(id);
    const RowMeasure replaced = measure_row(row, at->second);
    Session session = *at->second;
    session.ending = reason;
    if (session.consul) step.changes_consul_session = true;
    if (session.owner != anonymous_id) {
        const auto own = by_owner_.find(session.owner);
        own->second.erase(id);
        if (own->second.empty()) by_owner_.erase(own);
        --owned_;
    }
    sessions_.erase(at);
    const auto ended = std::make_shared<const Session>(std::move(session));
    ending_.emplace(id, ended);
    step.rows.put(std::move(row), ended, replaced);
}

void Sessions::dismiss(Step& step, SessionId id, const std::string& author,
                       const std::string& reason) {
    if (!is_welcome(id)) return;
    Ptr<Session>& present = sessions_.at(id);
    RowKey row = session_row(id);
    const RowMeasure replaced = measure_row(row, present);
    Session session = *present;
    session.dismissed = step.revision;
    session.dismissed_by = author;
    session.dismissed_for = reason;
    if (step.level >= one_holder_level) session.dismissed_identity = step.identity_name();
    present = std::make_shared<const Session>(std::move(session));
    step.rows.put(std::move(row), present, replaced);
}

bool Sessions::is_welcome(SessionId id) const {
    const auto at = sessions_.find(id);
    return at != sessions_.end() && at->second->dismissed == 0;
}

void Sessions::close(Step& step, SessionId id) {
    const auto at = ending_.find(id);
    invariant(at != ending_.end(), "only a session that has ended is forgotten");
    RowKey row = session_row(id);
    const RowMeasure measure = measure_row(row, at->second);
    step.rows.erase(std::move(row), measure);
    step.usage->remove(charge_of(*at->second));
    ending_.erase(at);
}

void Sessions::load(Ptr<Session> session) {
    auto& sessions = session->ending ? ending_ : sessions_;
    const SessionId id = session->id;
    if (!session->ending && session->owner != anonymous_id) note_owner(*session);
    sessions.emplace_hint(sessions.end(), id, std::move(session));
}

void Sessions::note_owner(const Session& session) {
    by_owner_[session.owner].insert(session.id);
    ++owned_;
}

std::size_t Sessions::count_of(IdentityId owner) const {
    if (owner == anonymous_id) return sessions_.size() - owned_;
    const auto own = by_owner_.find(owner);
    return own == by_owner_.end() ? 0 : own->second.size();
}

std::vector<SessionId> Sessions::of(IdentityId owner, SessionId after, std::size_t limit) const {
    std::vector<SessionId> ids;
    if (owner == anonymous_id) {
        for (auto at = sessions_.upper_bound(after); at != sessions_.end() && ids.size() < limit;
             ++at) {
            if (at->second->owner == anonymous_id) ids.push_back(at->first);
        }
    } else if (const auto own = by_owner_.find(owner); own != by_owner_.end()) {
        for (auto at = own->second.upper_bound(after);
             at != own->second.end() && ids.size() < limit; ++at) {
            ids.push_back(*at);
        }
    }
    return ids;
}

Ptr<Session> Sessions::find(SessionId id) const {
    const auto at = sessions_.find(id);
    return at == sessions_.end() ? nullptr : at->second;
}

Ptr<Session> Sessions::find_ending(SessionId id) const {
    const auto at = ending_.find(id);
    return at == ending_.end() ? nullptr : at->second;
}

const Session& Sessions::at(SessionId id) const {
    if (const auto live = sessions_.find(id); live != sessions_.end()) return *live->second;
    const auto ending = ending_.find(id);
    invariant(ending != ending_.end(), "a holder's session exists");
    return *ending->second;
}

std::vector<IdentityId> Sessions::owners() const {
    std::vector<IdentityId> owners;
    owners.reserve(by_owner_.size());
    for (const auto& [owner, ids] : by_owner_) owners.push_back(owner);
    return owners;
}

void Sessions::add_charges(UsageLedger& usage) const {
    for (const auto& [id, session] : sessions_) usage.add(charge_of(*session));
    for (const auto& [id, session] : ending_) usage.add(charge_of(*session));
}

void Sessions::append_rows(std::vector<Row>& rows) const {
    for (const auto& [id, session] : sessions_) rows.push_back({session_row(id), session});
    for (const auto& [id, session] : ending_) rows.push_back({session_row(id), session});
}

}  // namespace gavel::statemachine
