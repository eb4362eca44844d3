#pragma once

#include <array>

#include "cli/arguments/command.h"

namespace gavel::cli {

// Each of these describes the commands of one file.
void add_lock_command(Command& app);
void add_locks_commands(Command& app);
void add_session_commands(Command& app);
void add_config_commands(Command& app);
void add_transaction_command(Command& app);
void add_history_commands(Command& app);
void add_apply_commands(Command& app);
void add_tag_commands(Command& app);
void add_watch_command(Command& app);
void add_export_command(Command& app);
void add_env_command(Command& app);
void add_schema_commands(Command& app);
void add_quota_commands(Command& app);
void add_member_commands(Command& app);
void add_cluster_commands(Command& app);
void add_upgrade_command(Command& app);
void add_restart_command(Command& app);
void add_ready_command(Command& app);
void add_wait_commands(Command& app);
void add_playground_command(Command& app);
void add_edit_command(Command& app);
void add_backup_command(Command& app);
void add_import_commands(Command& app);
void add_init_command(Command& app);
void add_cert_commands(Command& app);
void add_access_commands(Command& app);
void add_policy_commands(Command& app);
void add_identity_commands(Command& app);
void add_token_commands(Command& app);
void add_issuer_commands(Command& app);
void add_login_command(Command& app);
void add_doctor_command(Command& app);
void add_top_command(Command& app);
void add_completion_command(Command& app);

// The man page and the completion list the commands in this order.
inline constexpr std::array command_list{
    add_lock_command,        add_locks_commands,    add_session_commands, add_config_commands,
    add_transaction_command, add_history_commands,  add_tag_commands,     add_apply_commands,
    add_watch_command,       add_export_command,    add_env_command,      add_schema_commands,
    add_quota_commands,      add_member_commands,   add_cluster_commands, add_upgrade_command,
    add_restart_command,     add_ready_command,     add_wait_commands,    add_playground_command,
    add_edit_command,        add_backup_command,    add_import_commands,  add_init_command,
    add_cert_commands,       add_access_commands,   add_policy_commands,  add_identity_commands,
    add_token_commands,      add_issuer_commands,   add_login_command,    add_doctor_command,
    add_top_command,         add_completion_command};

// These describe a command that stands among those of another file, which calls the function.
void add_remove_command(Command& app);
void add_diff_command(Command& app);
void add_invite_command(Command& members);
void add_can_stop_command(Command& members);
void add_member_init_command(Command& members);

}  // namespace gavel::cli
