#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "core/status.h"
#include "daemon/node/clients.h"
#include "daemon/node/local_member.h"
#include "daemon/node/node_options.h"
#include "daemon/node/published_state.h"
#include "daemon/node/request_dispatcher.h"

namespace gavel::daemon {

// Chooses the access rules by which the HTTP threads authorise requests, and enables access control
// in a new cluster whose options require it. Owned by the node and used only on the core thread.
class AccessSetup {
public:
    AccessSetup(const NodeOptions& options, const LocalMember& member, RequestDispatcher& requests,
                Clients& clients, PublishedState& published)
        : options_(options),
          member_(member),
          requests_(requests),
          clients_(clients),
          published_(published) {}

    // Publishes the rules of the current state. This must precede any response from that state.
    void publish();
    // Takes the next step towards enabling access control. The member must be running.
    void tick();
    void add_to(core::Status& status) const;

private:
    enum class Step : std::uint8_t { idle, awaiting_response, confirmed_unused };

    bool is_closed() const;
    bool is_unused() const;
    void enable();

    const NodeOptions& options_;
    const LocalMember& member_;
    RequestDispatcher& requests_;
    Clients& clients_;
    PublishedState& published_;
    statemachine::Ptr<statemachine::AccessState> rules_;  // A copy that needs no lock.
    Step step_ = Step::idle;
    // This process bootstraps a cluster of one, so only operators at the socket can have used it.
    const bool is_new_and_alone_ =
        member_.needs_bootstrap() && options_.initial_members.size() == 1;
};

// Returns the keys of removed members that this member rejects. It never rejects its own key, which
// a removed member may have shared.
std::vector<statemachine::MemberKey> rejected_keys(const NodeOptions& options,
                                                   const statemachine::Globals& globals);

// Records the public keys of this member's certificates in the state, so that its removal revokes
// them, and makes the client port reject the keys of removed members. Used only on the core thread.
class MemberKeys {
public:
    MemberKeys(const NodeOptions& options, const LocalMember& member, RequestDispatcher& requests);

    // The member must be running.
    void tick();

private:
    void publish_rejected();
    void record_own();

    const NodeOptions& options_;
    const LocalMember& member_;
    RequestDispatcher& requests_;
    std::chrono::steady_clock::time_point due_{};
    bool is_recording_ = false;
};

}  // namespace gavel::daemon
