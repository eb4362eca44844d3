#pragma once

#include <functional>

#include "cli/context.h"

namespace CLI {
class App;
}

namespace gavel::cli {

// What the arguments ask for, found out while they are read and run afterwards.
using Action = std::function<int(Context&)>;

// Each adds its commands to `app`; the one that is used sets `action`.
void add_lock_command(CLI::App& app, Action& action);
void add_locks_commands(CLI::App& app, Action& action);
void add_session_commands(CLI::App& app, Action& action);
void add_config_commands(CLI::App& app, Action& action);
void add_transaction_command(CLI::App& app, Action& action);
void add_history_commands(CLI::App& app, Action& action);
void add_watch_command(CLI::App& app, Action& action);
void add_schema_commands(CLI::App& app, Action& action);
void add_quota_commands(CLI::App& app, Action& action);
void add_member_commands(CLI::App& app, Action& action);
void add_cluster_commands(CLI::App& app, Action& action);
void add_upgrade_command(CLI::App& app, Action& action);
void add_restart_command(CLI::App& app, Action& action);
void add_can_stop_command(CLI::App& members, Action& action);
void add_ready_command(CLI::App& app, Action& action);
void add_wait_commands(CLI::App& app, Action& action);
void add_playground_command(CLI::App& app, Action& action);
void add_completion_command(CLI::App& app, Action& action);
void add_edit_command(CLI::App& app, Action& action);
void add_backup_command(CLI::App& app, Action& action);
void add_import_commands(CLI::App& app, Action& action);
void add_cert_commands(CLI::App& app, Action& action);
void add_access_commands(CLI::App& app, Action& action);
void add_policy_commands(CLI::App& app, Action& action);
void add_identity_commands(CLI::App& app, Action& action);
void add_token_commands(CLI::App& app, Action& action);
void add_rotate_command(CLI::App& tokens, Action& action);
void add_issuer_commands(CLI::App& app, Action& action);
void add_invite_command(CLI::App& members, Action& action);
void add_login_command(CLI::App& app, Action& action);
void add_doctor_command(CLI::App& app, Action& action);
void add_top_command(CLI::App& app, Action& action);

}  // namespace gavel::cli
