#pragma once

#include <span>

#include "api/call.h"
#include "api/route.h"
#include "core/gateway.h"

// This folder implements Consul's HTTP API on Gavel's state (docs/consul.md). It shares the server,
// authorisation and the write path with Gavel's own API.
namespace gavel::api::consul {

std::span<const Route> routes();

// Call::route numbers these routes from `first_route`.
void dispatch(const CallPtr& call, std::size_t first_route);

// These are the handlers of Consul's API. Each responds to its call exactly once.

// These are defined in keys.cc and transactions.cc.
void read_keys(const CallPtr& call);
void write_key(const CallPtr& call);
void remove_keys(const CallPtr& call);
void run_transaction(const CallPtr& call);

// These are defined in sessions.cc.
void create_session(const CallPtr& call);
void renew_session(const CallPtr& call);
void destroy_session(const CallPtr& call);
void show_session(const CallPtr& call);
void show_sessions(const CallPtr& call);
void show_sessions_of_node(const CallPtr& call);

// These are defined in nodes.cc.
void show_leader(const CallPtr& call);
void show_peers(const CallPtr& call);
void show_self(const CallPtr& call);
void show_members(const CallPtr& call);
void show_nodes(const CallPtr& call);
void show_node_health(const CallPtr& call);
void show_datacenters(const CallPtr& call);
void show_raft(const CallPtr& call);
void confirm_catalog_node(const CallPtr& call);
void confirm_catalog_removal(const CallPtr& call);

// These are defined in services.cc.
void show_services(const CallPtr& call);
void show_checks(const CallPtr& call);
void register_service(const CallPtr& call);
void deregister_service(const CallPtr& call);
void register_check(const CallPtr& call);
void deregister_check(const CallPtr& call);
void pass_check(const CallPtr& call);
void warn_check(const CallPtr& call);
void fail_check(const CallPtr& call);
void update_check(const CallPtr& call);

// Returns whether the member's serfHealth check passes.
bool is_alive(const core::Status& status, const core::MemberView& view);

}  // namespace gavel::api::consul
