#pragma once

#include <cstdint>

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
    bool can_enable() const;
    bool is_unused() const;
    void enable();

    const NodeOptions& options_;
    const LocalMember& member_;
    RequestDispatcher& requests_;
    Clients& clients_;
    PublishedState& published_;
    statemachine::Ptr<statemachine::AccessState> rules_;  // A copy that needs no lock.
    Step step_ = Step::idle;
};

}  // namespace gavel::daemon
