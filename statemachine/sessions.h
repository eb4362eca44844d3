#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/keys/quotas.h"
#include "statemachine/limits.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// The sessions there are. What they hold and wait for is with Locks.
//
// One that has ended is no session any more to whoever asks. While something that it held is still
// to be freed it is kept aside.
class Sessions {
public:
    Sessions(const Limits& limits, const Quotas& quotas) : limits_(limits), quotas_(quotas) {}

    Outcome open(Step& step, const OpenSession& command);
    // It ends here. What it held is still its own until it is freed; then close() forgets it.
    void end(Step& step, SessionId id, ReleaseReason reason);
    // See Session::dismissed. The first dismissal stands, and one that is ending needs none.
    void dismiss(Step& step, SessionId id, const std::string& author, const std::string& reason);
    std::optional<Outcome> forbids_another(const Step& step) const;
    void close(Step& step, SessionId id);

    void load(Ptr<Session> session);

    bool contains(SessionId id) const { return sessions_.contains(id); }
    // It lives, and is not dismissed.
    bool is_welcome(SessionId id) const;
    Ptr<Session> find(SessionId id) const;
    const std::map<SessionId, Ptr<Session>>& all() const { return sessions_; }
    Ptr<Session> find_ending(SessionId id) const;
    const std::map<SessionId, Ptr<Session>>& ending() const { return ending_; }
    const Session& at(SessionId id) const;  // It must live or be ending.
    // It lives, or it is ending: something may be its own.
    bool may_own(SessionId id) const { return contains(id) || ending_.contains(id); }
    // Those that live, in order.
    std::vector<SessionId> of(IdentityId owner, SessionId after, std::size_t limit) const;
    // Returns the identities other than anonymous that have live sessions.
    std::vector<IdentityId> owners() const;
    void add_charges(UsageLedger& usage) const;
    void append_rows(std::vector<Row>& rows) const;

private:
    void note_owner(const Session& session);
    std::size_t count_of(IdentityId owner) const;

    const Limits& limits_;
    const Quotas& quotas_;
    std::map<SessionId, Ptr<Session>> sessions_;
    std::map<SessionId, Ptr<Session>> ending_;
    // Those that live. Anonymous has the rest, so that a cluster without identities pays nothing.
    std::map<IdentityId, std::set<SessionId>> by_owner_;
    std::size_t owned_{};
};

}  // namespace gavel::statemachine
