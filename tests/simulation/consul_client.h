#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/prng.h"
#include "tests/simulation/client_connection.h"

namespace gavel::simulation {

class World;

// A client of Consul's API. It sends one request at a time until the cluster is healed. That API
// has no idempotency keys, so the client never retries a write. It checks what a client can rely
// on: it holds a locked key until its lease is over, and reads see its acknowledged writes.
// ConsulModel checks the verdicts.
class ConsulClient {
public:
    ConsulClient(World& world, std::uint64_t number);

    void start() { schedule_next(); }

private:
    using Operation = statemachine::ConsulOperation;
    // Receives null if the request failed, or if its outcome is unknown.
    using Completion = std::function<void(const core::Executed*)>;

    struct Session {
        statemachine::SessionId id{};
        Time lease_end{};
        std::set<std::string> held{};  // This contains only keys that no client deletes.
    };

    void schedule_next();
    void act();

    void create_session();
    void renew_session(statemachine::SessionId id);
    void destroy_session();
    void watch_lease(statemachine::SessionId id);
    void drop_session();
    Time lease_end_from(Time sent) const;
    void check_held_keys() const;

    std::string random_key();
    Operation random_operation(const std::string& key);
    void transact();
    void on_transacted(const statemachine::ConsulTransact& command, const core::Executed& executed);
    void read();

    void submit(statemachine::Command command, const Completion& completion);

    World& world_;
    std::uint64_t number_;
    Prng prng_;
    ClientConnection connection_{world_, prng_};
    std::optional<Session> session_;
    statemachine::SessionId previous_session_ = statemachine::unknown_session;
    std::uint64_t values_ = 0;
    // This holds the last seen index of each key, for use in cas operations.
    std::map<std::string, statemachine::Revision> indexes_;
    // This holds the revision of each key's last acknowledged put.
    std::map<std::string, statemachine::Revision> written_;
};

}  // namespace gavel::simulation
