#pragma once

#include "api/call.h"

// These are the handlers of Consul's API. Each responds to its call exactly once.
namespace gavel::api::consul {

// These are defined in key_reads.cc, key_writes.cc and transactions.cc.
void read_keys(const CallPtr& call);
void write_key(const CallPtr& call);
void remove_keys(const CallPtr& call);
void run_transaction(const CallPtr& call);

// These are defined in session_changes.cc and session_reads.cc.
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

}  // namespace gavel::api::consul
