#pragma once

#include <cstdint>
#include <string_view>

// Every event that gaveld logs. The reference of log events is generated from this file.
namespace gavel::daemon::log {

enum class Level : std::uint8_t { debug, info, warning, error };

struct Event {
    std::string_view name;  // The `event` field. Programs match on it, so it never changes.
    Level level;
    std::string_view message;  // For people; it may be reworded.
    std::string_view explanation;
};

// The process.
inline constexpr Event serving{"serving", Level::info, "serving",
                               "The member has started and listens on its addresses."};
inline constexpr Event serving_consul{"serving-consul", Level::info, "serving Consul's API",
                                      "The member listens on --consul-listen."};
inline constexpr Event startup_notice{
    "startup-notice", Level::warning, "startup notice",
    "The start is waiting or has changed its course; `detail` says why."};
inline constexpr Event draining{"draining", Level::info, "draining: not ready, but still serving",
                                "A graceful shutdown waits for --drain-time."};
inline constexpr Event stopping{"stopping", Level::info, "stopping",
                                "The member received a signal, or was removed from the cluster."};
inline constexpr Event stopped{"stopped", Level::info, "stopped", "The process is about to exit."};
inline constexpr Event reloaded{"reloaded", Level::info, "reloaded",
                                "The member has read its configuration again."};
inline constexpr Event reload_failed{
    "reload-failed", Level::warning, "configuration not reloaded",
    "The new configuration is invalid, and the previous one remains in effect."};
inline constexpr Event restart_required{"restart-required", Level::warning,
                                        "a changed option requires a restart",
                                        "A reload found a change that it cannot apply."};
inline constexpr Event signal_ignored{"signal-ignored", Level::warning,
                                      "SIGUSR1 is ignored; SIGHUP reloads, and SIGTERM stops",
                                      "The signal has no function."};
inline constexpr Event map_too_small{"map-too-small", Level::warning,
                                     "the map size is small and will slow down heavy load",
                                     "Raise the named option to `advised_bytes`."};
inline constexpr Event socket_unavailable{"socket-unavailable", Level::warning,
                                          "cannot listen on the Unix socket",
                                          "The member serves without its Unix socket."};
inline constexpr Event address_not_assigned{
    "address-not-assigned", Level::warning, "the listen address is not yet assigned to this host",
    "Clients and members cannot connect until the host has the address."};
inline constexpr Event address_is_loopback{"address-is-loopback", Level::warning,
                                           "the listen address resolves to loopback",
                                           "Other hosts cannot reach this listener."};
inline constexpr Event log_lines_dropped{"log-lines-dropped", Level::warning,
                                         "log lines were dropped",
                                         "The reader of the log was too slow."};

// Leadership and membership.
inline constexpr Event role{
    "role", Level::info, "role",
    "This member's role or its leader changed. `leader=0` means that there is no leader."};
inline constexpr Event quorum_lost{"quorum-lost", Level::error,
                                   "quorum lost: writes and linearizable reads are unavailable",
                                   "The member has reached no leader and too few voters for 2.4 s. "
                                   "`silent` lists the unreachable voters."};
inline constexpr Event quorum_restored{"quorum-restored", Level::info, "quorum restored",
                                       "The member has a leader again."};
inline constexpr Event bootstrap_waiting{
    "bootstrap-waiting", Level::info, "waiting for all initial members before voting",
    "A new cluster starts only when all initial members have connected."};
inline constexpr Event bootstrap_connected{"bootstrap-connected", Level::info,
                                           "connected to all initial members",
                                           "The new cluster can start."};
inline constexpr Event member_added{"member-added", Level::info, "member added",
                                    "The change takes effect at `from_slot`."};
inline constexpr Event member_promoted{"member-promoted", Level::info, "member promoted",
                                       "The member votes from `from_slot`."};
inline constexpr Event member_demoted{"member-demoted", Level::info, "member demoted",
                                      "The member no longer votes from `from_slot`."};
inline constexpr Event member_removed{"member-removed", Level::info, "member removed",
                                      "The change takes effect at `from_slot`."};
inline constexpr Event member_address_changed{"member-address-changed", Level::info,
                                              "a member's peer address changed",
                                              "Another member announced a new address."};
inline constexpr Event own_address_changed{
    "own-address-changed", Level::info, "this member's peer address changed",
    "Logged at each start with an address other than the first one."};
inline constexpr Event removed_from_cluster{
    "removed-from-cluster", Level::info,
    "this member was removed from the cluster and exits permanently",
    "The process exits with code 0."};
inline constexpr Event removal_not_recorded{
    "removal-not-recorded", Level::warning, "no disk space to record the removal",
    "The next start learns of the removal from the other members."};
inline constexpr Event format_level_raised{"format-level-raised", Level::info,
                                           "format level raised",
                                           "This member has applied gavel upgrade."};

// Connections between members.
inline constexpr Event peer_connected{"peer-connected", Level::info, "connected to member",
                                      "The handshake with a member succeeded."};
inline constexpr Event peer_disconnected{"peer-disconnected", Level::info,
                                         "lost the connection to a member",
                                         "The member reconnects automatically."};
inline constexpr Event peer_down{"peer-down", Level::info, "member is down",
                                 "Its peer port refuses connections."};
inline constexpr Event peer_link_opened{"peer-link-opened", Level::debug,
                                        "outgoing peer connection opened",
                                        "This member has connected to another one."};
inline constexpr Event peer_link_closed{"peer-link-closed", Level::debug,
                                        "outgoing peer connection closed", "`reason` says why."};
inline constexpr Event peer_unreachable{
    "peer-unreachable", Level::warning, "cannot reach a member",
    "Like the next seven events, it is logged once for each peer and reason."};
inline constexpr Event peer_rejected{
    "peer-rejected", Level::warning, "rejected a member",
    "The member that this one dialled is not the expected one, or is incompatible."};
inline constexpr Event rejected_by_peer{"rejected-by-peer", Level::warning, "rejected by a member",
                                        "`reason` is the other member's explanation."};
inline constexpr Event peer_connection_rejected{
    "peer-connection-rejected", Level::warning, "rejected a peer connection",
    "The caller is not a valid member of this cluster."};
inline constexpr Event peer_tls_failed{"peer-tls-failed", Level::warning,
                                       "TLS handshake with a peer failed",
                                       "Check the certificates and CA files of both members."};
inline constexpr Event peer_handshake_missing{"peer-handshake-missing", Level::warning,
                                              "a peer connection closed before its handshake",
                                              "Often a port scan or a TCP health check."};
inline constexpr Event peer_accept_failed{"peer-accept-failed", Level::warning,
                                          "cannot accept a peer connection",
                                          "Often the limit on open files."};
inline constexpr Event peer_one_way{
    "peer-one-way", Level::warning, "a member does not connect back",
    "This member reaches the other one, but is not reachable at the address that it advertises."};
inline constexpr Event peer_messages_dropped{
    "peer-messages-dropped", Level::warning, "messages to a member are being dropped",
    "The send queue is full. Dropped messages are sent again."};
inline constexpr Event untrusted_shutdown_notice{"untrusted-shutdown-notice", Level::warning,
                                                 "ignored a shutdown notice from an unknown peer",
                                                 "The member keeps running."};

// Storage.
inline constexpr Event snapshot_installing{
    "snapshot-installing", Level::info, "installing a snapshot",
    "This member replaces its state with that of another member."};
inline constexpr Event snapshot_installed{"snapshot-installed", Level::info, "installed a snapshot",
                                          "The member continues from `slot`."};
inline constexpr Event snapshot_no_space{
    "snapshot-no-space", Level::warning,
    "no disk space for the snapshot; keeping the old state and fetching again",
    "The member is not ready until the volume can hold both states."};
inline constexpr Event snapshot_install_failed{"snapshot-install-failed", Level::error,
                                               "cannot continue from a snapshot",
                                               "The member exits."};
inline constexpr Event snapshot_read_failed{"snapshot-read-failed", Level::error,
                                            "cannot read the state for a snapshot",
                                            "Check the disk of this member."};
inline constexpr Event snapshots_aborted{
    "snapshots-aborted", Level::warning,
    "aborted snapshot transfers to free the disk space that they held",
    "The receiving members start again."};
inline constexpr Event backup{"backup", Level::info, "backup", "A backup has started."};
inline constexpr Event backups_aborted{
    "backups-aborted", Level::warning,
    "aborted running backups to free the disk space that they held",
    "Free disk space, then repeat the backup."};
inline constexpr Event state_migrated{"state-migrated", Level::info,
                                      "the state is now stored in row files",
                                      "Logged once, by the start that converts a state in LMDB."};
inline constexpr Event state_rebuilt{"state-rebuilt", Level::warning,
                                     "rebuilt a corrupt state file from memory; check the disk",
                                     "The disk may be failing."};
inline constexpr Event state_rolled_back{
    "state-rolled-back", Level::warning, "loading older state files and replaying the log",
    "The newest state files could not be read at the start. No data is lost."};
inline constexpr Event state_left_corrupt{
    "state-left-corrupt", Level::error,
    "stopping with a corrupt state file; the next start may fail",
    "The member could not rebuild the file in time."};
inline constexpr Event log_entry_unreadable{
    "log-entry-unreadable", Level::warning,
    "a log entry is corrupt or missing; the requesting member gets a snapshot",
    "Check the disk of this member."};
inline constexpr Event state_diverged{
    "state-diverged", Level::error,
    "this member's state differs from the other members'; it exits and must not be restarted",
    "Keep the data directory, replace the member and report the fault."};
inline constexpr Event data_directory_stale{
    "data-directory-stale", Level::error,
    "the data directory is an outdated copy; remove this member and let it join with an empty "
    "directory",
    "The member exits, because it has forgotten votes that it cast."};
inline constexpr Event command_undecodable{
    "command-undecodable", Level::error, "cannot decode a committed command; exiting",
    "`detail` names the --skip-slots option that every member needs."};
inline constexpr Event slot_skipped{"slot-skipped", Level::info, "reached a slot of --skip-slots",
                                    "`fate` says what happened to the slot."};

// Locks, alarms, security and requests.
inline constexpr Event lock_expired{"lock-expired", Level::info,
                                    "lock released because its session expired",
                                    "Logged by the leader, up to 20 times a second."};
inline constexpr Event locks_expired{"locks-expired", Level::info,
                                     "more locks released because their sessions expired",
                                     "Counts the locks beyond those 20."};
inline constexpr Event session_asked_to_stop{
    "session-asked-to-stop", Level::info, "lock holder asked to stop by an operator",
    "Logged by the leader, with the author and the reason."};
inline constexpr Event lock_broken{"lock-broken", Level::info, "lock broken by an operator",
                                   "Logged by the leader, with the author and the reason."};
inline constexpr Event lock_delay_ended{"lock-delay-ended", Level::info,
                                        "lock-delay ended by an operator",
                                        "Logged by the leader, with the author and the reason."};
inline constexpr Event alarm_raised{"alarm-raised", Level::warning, "alarm raised",
                                    "`code` and `severity` identify the alarm."};
inline constexpr Event alarm_cleared{
    "alarm-cleared", Level::info, "alarm cleared",
    "For most alarms it is logged five seconds after the condition ends."};
inline constexpr Event certificates_reloaded{"certificates-reloaded", Level::info,
                                             "certificates reloaded",
                                             "Changed TLS files are in effect for `port`."};
inline constexpr Event client_tls_failed{"client-tls-failed", Level::warning,
                                         "TLS handshake with a client failed",
                                         "Frequent failures are logged at the debug level."};
inline constexpr Event access_control_enabled{"access-control-enabled", Level::info,
                                              "access control enabled",
                                              "The member enabled it for --first-token-file."};
inline constexpr Event member_keys_recorded{
    "member-keys-recorded", Level::info, "recorded the public keys of this member's certificates",
    "The cluster rejects them after this member is removed."};
inline constexpr Event first_token_ignored{
    "first-token-ignored", Level::warning,
    "--first-token-file has no effect, because the cluster has no identity admin",
    "Use an existing credential or the Unix socket."};
inline constexpr Event audit_records_lost{
    "audit-records-lost", Level::warning, "the last audit records could not be written",
    "The member stopped before the audit file accepted them."};
inline constexpr Event request{
    "request", Level::debug, "request",
    "One HTTP request. With --log-traces, sampled requests are logged at the info level."};

}  // namespace gavel::daemon::log
