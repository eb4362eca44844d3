#include "daemon/startup/data_directory.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "daemon/logging/complaint.h"
#include "daemon/process/signals.h"
#include "daemon/startup/bootstrap.h"
#include "daemon/startup/join.h"
#include "net/dial.h"
#include "net/sockets.h"
#include "persistence/directory_summary.h"
#include "persistence/folder.h"
#include "persistence/survivor.h"
#include "proto/codec.h"
#include "statemachine/access/registry.h"
#include "statemachine/rows/row_hash.h"

namespace gavel::daemon {
namespace {

using persistence::Identity;
using persistence::StorageError;

StorageError interrupted_join_error(const Options& options) {
    return {.what = options.data_dir.string() +
                    ": an earlier attempt to join a cluster was interrupted or rejected; start "
                    "with --join again, or use an empty data directory",
            .is_final = true};
}

// A cluster that is bootstrapped without its first token would have access control but no
// administrator.
std::optional<StorageError> check_first_token(const Options& options) {
    const std::string& path = options.access.first_token_file;
    if (path.empty()) return std::nullopt;
    const auto& token = options.access.first_token.read(path);
    return token ? std::nullopt : std::optional(StorageError{token.error().what});
}

Result<Newcomer, StorageError> newcomer_for(const Options& options) {
    const bool was_joining = is_joining(options.data_dir);
    if (!options.join.empty() && (was_joining || !is_founder(options) || cluster_runs(options))) {
        if (was_joining && is_founder(options)) {
            remark(options.data_dir.string() +
                   ": an earlier start tried to join a cluster, so this member will not bootstrap "
                   "one; to bootstrap, delete the file .joining in that directory");
        }
        auto joined = join_cluster(options);
        if (!joined) return StorageError{joined.error().what};
        return *std::move(joined);
    }
    if (was_joining) return interrupted_join_error(options);
    const auto identity = new_identity(options, random_number());
    if (!identity) return StorageError{.what = identity.error().what, .is_final = true};
    if (auto token_error = check_first_token(options)) return *std::move(token_error);
    return Newcomer{*identity};
}

// Returns no addresses if the DNS server does not respond in time.
std::vector<Address> numeric_addresses_of(const Address& address) {
    using namespace std::chrono_literals;
    if (is_numeric(address)) return {address};
    net::look_up(address);
    const auto end = std::chrono::steady_clock::now() + 2s;
    while (net::resolution_of(address).is_pending && std::chrono::steady_clock::now() < end &&
           !is_stop_requested(2ms)) {
    }
    return net::resolution_of(address).addresses;
}

// Several hosts may have the same --join. Only the first in that list may then remain a
// single-member cluster.
bool is_first_in_join(const Options& options) {
    const Address& first = options.join.front();
    const Address& listen = options.listen;
    if (first.port != listen.port) return false;
    const std::string_view host = first.host;
    const bool has_name_of_host = same_host(host, options.host_name) ||
                                  same_host(host.substr(0, host.find('.')), options.host_name);
    // Debian resolves a host's own name to a loopback address, whichever address other hosts use.
    if (same_host(host, listen.host) || (has_name_of_host && !is_loopback(listen))) return true;
    const auto targets = numeric_addresses_of(first);
    if (is_wildcard(listen)) return std::ranges::any_of(targets, net::is_local_address);
    return std::ranges::any_of(numeric_addresses_of(listen), [&](const Address& bound) {
        return std::ranges::contains(targets, bound);
    });
}

// The member would serve as a separate cluster, although the operator expects it to be part of
// another.
bool is_lone_despite_join(const Options& options, const Identity& stored) {
    return !options.join.empty() && !options.initial_cluster && is_lone_founder(stored);
}

StorageError mismatch_error(const Options& options, const Identity& stored,
                            const std::string& reason) {
    std::string what = options.data_dir.string() + ": " + reason;
    if (is_lone_founder(stored) && (options.initial_cluster || !options.join.empty())) {
        what +=
            ". To keep its data, start this member with --peer-advertise and without "
            "--initial-cluster and --join, then --join the other members to it. To discard its "
            "data, empty the directory";
    }
    return {.what = std::move(what), .is_final = true};
}

// The cluster ID is derived from the list, so a mistyped address would separate the initial members
// permanently.
bool has_corrected_list(const Options& options, const Identity& stored) {
    const auto wanted = new_identity(options, 0);
    return options.initial_cluster && !is_lone_founder(stored) && stored.contacts.empty() &&
           wanted && wanted->initial_cluster != stored.initial_cluster;
}

// A cloned machine may have started once under another machine's name.
bool is_another_initial_member(const Options& options, const Identity& stored) {
    const auto wanted = new_identity(options, 0);
    return options.initial_cluster && stored.contacts.empty() && wanted &&
           wanted->name != stored.name;
}

// Initial members that have met accept no other directories from each other. Only a new list, which
// all of them get, may therefore replace their directories. An omitted list must not turn an
// initial member into a single-member cluster.
bool may_reinitialise(const Options& options, const Identity& stored) {
    if (has_corrected_list(options, stored)) return true;
    if (!is_lone_founder(stored) && !options.initial_cluster) return false;
    const auto seen = persistence::inspect_directory(options.data_dir);
    if (!seen || seen->knows_peers) return false;
    return (!options.join.empty() && !is_founder(options)) || new_identity(options, 0);
}

// Describes how a data directory differs from the options.
struct DirectoryMismatch {
    Identity stored{};
    std::optional<std::string> conflict{};  // This says how the options contradict the identity.
    bool is_alone{};  // The member has met no other member, but the options name some.
};

enum class Remedy { none, reinitialise, reinitialise_alone };

// Discards the directory if it may be reinitialised. Returns an error if it can be neither kept nor
// discarded.
Result<Remedy, StorageError> remedy_for(const Options& options, const DirectoryMismatch& mismatch) {
    const bool is_lone =
        mismatch.is_alone || (mismatch.conflict && is_lone_despite_join(options, mismatch.stored));
    const bool has_other_cluster = is_lone && cluster_runs(options);
    const bool is_awaited = is_lone && !has_other_cluster && is_first_in_join(options);
    // An interrupted probe has no result, and no new directory would be created.
    if (is_stop_requested()) return StorageError{"--join: stopped before the cluster responded"};
    if ((!is_awaited || mismatch.conflict) && may_reinitialise(options, mismatch.stored)) {
        const auto discarded = discard_if_unused(options.data_dir);
        if (!discarded) return discarded.error();
        if (*discarded) {
            remark(options.data_dir.string() +
                   ": reinitialising the data directory, because it was created with different "
                   "options and has never been used");
            return is_awaited ? Remedy::reinitialise_alone : Remedy::reinitialise;
        }
    }
    if (mismatch.conflict) return mismatch_error(options, mismatch.stored, *mismatch.conflict);
    if (!mismatch.is_alone) return Remedy::none;
    const std::string why =
        "the data directory belongs to a single-member cluster, so this member cannot --join "
        "another cluster";
    if (has_other_cluster) return mismatch_error(options, mismatch.stored, why);
    remark(options.data_dir.string() + ": " + why + "; continuing as a single-member cluster");
    return Remedy::none;
}

bool is_internal_command(const std::optional<statemachine::Entry>& entry) {
    // --require-access does this in every new cluster.
    const statemachine::Command closes =
        statemachine::ChangeAccess{statemachine::EnableAccess{.is_closed = true}};
    return entry && (entry->command == closes ||
                     std::holds_alternative<statemachine::LeaderStart>(entry->command) ||
                     std::holds_alternative<statemachine::PinMembers>(entry->command) ||
                     std::holds_alternative<statemachine::RaiseLevel>(entry->command));
}

// Returns whether access control is off, or exactly as --require-access has enabled it.
bool is_initial_access(const std::vector<statemachine::Row>& rows) {
    const auto hash_of = [](const statemachine::Row& row) {
        return statemachine::row_hash(row.key, row.value);
    };
    for (const statemachine::Row& row : rows) {
        using Switch = statemachine::Ptr<statemachine::AccessSwitch>;
        if (const auto* on = std::get_if<Switch>(&row.value)) {
            return std::ranges::is_permutation(
                rows, statemachine::closed_access_rows((*on)->enabled), {}, hash_of, hash_of);
        }
    }
    return rows.empty();
}

bool is_unused(const persistence::Survivor& survivor) {
    if (!survivor.identity().contacts.empty()) return false;
    bool has_rows = false;
    std::vector<statemachine::Row> access_rows;
    const auto state = survivor.load_state([&](const statemachine::Row& row) {
        if (row.key.table == statemachine::Table::access) {
            access_rows.push_back(row);
        } else if (row.key.table != statemachine::Table::requests) {
            has_rows = true;
        }
    });
    if (!state || has_rows || !is_initial_access(access_rows)) return false;
    // A short history has no row yet.
    if (state->globals && !state->globals->open_segment.empty()) return false;
    const auto log = survivor.read_log(*state);
    if (!log || log->ends_before_state || !log->durable.faulty.empty()) return false;
    if (log->marks.retired || log->marks.diverged || log->marks.set_back) return false;
    const paxos::Durable& durable = log->durable;
    if (!is_lone_founder(survivor.identity())) {
        return !state->globals && !durable.promised && !durable.attempted && durable.log.empty();
    }
    // A single member has voted, but only by itself.
    const bool has_added_members = state->globals && state->globals->next_member > 2;
    return log->others.empty() && !has_added_members &&
           std::ranges::all_of(durable.log, [](const auto& slot) {
               const paxos::Value& value = slot.second.proposal.value;
               return value.is_noop() ||
                      std::ranges::all_of(proto::decode_slot(value).entries, is_internal_command);
           });
}

}  // namespace

Result<OpenedLog, StorageError> open_member_log(const Options& options,
                                                std::uint64_t beyond_bytes) {
    if (auto error = persistence::finish_discarding(options.data_dir)) return *std::move(error);
    DirectoryMismatch mismatch;
    const auto refuse = [&](const Identity& there) {
        mismatch.stored = there;
        return mismatch.conflict = contradiction(options, there);
    };
    persistence::LogStore::Options log_options{.folder = options.data_dir,
                                               .map_bytes = options.log_map_bytes,
                                               .refuse = refuse,
                                               .beyond_bytes = beyond_bytes};
    // Only opening the log exits on a signal. A member that waits to join handles the signals
    // itself.
    const auto open = [&](const std::optional<Identity>& fresh) {
        const ExitOnStopSignal stop;
        return persistence::LogStore::open(log_options, fresh);
    };
    auto log = open(std::nullopt);
    mismatch.is_alone =
        log && log->acquaintances().empty() && is_lone_despite_join(options, mismatch.stored);
    const bool bootstraps_differently = log && log->last().number == 0 &&
                                        (has_corrected_list(options, mismatch.stored) ||
                                         is_another_initial_member(options, mismatch.stored));
    Options new_member_options = options;
    // This releases the lock on the directory.
    if (mismatch.conflict || mismatch.is_alone || bootstraps_differently) {
        log = StorageError{};
        const auto remedy = remedy_for(options, mismatch);
        if (!remedy) return remedy.error();
        if (*remedy == Remedy::reinitialise_alone) new_member_options.join.clear();
        log = open(std::nullopt);
    }
    bool has_joined_with_access = false;
    if (!log && log.error().nothing_there) {
        const auto fresh = newcomer_for(new_member_options);
        if (!fresh) return fresh.error();
        log_options.incarnations = fresh->incarnations;
        has_joined_with_access = fresh->has_access_control;
        log = open(fresh->identity);
    }
    if (!log) return log.error();
    const auto forgotten = forget_registration(options.data_dir);
    if (!forgotten) return StorageError{forgotten.error().what};
    return OpenedLog{std::move(*log), has_joined_with_access};
}

std::optional<StorageError> check_directory(const Options& options) {
    const auto seen = persistence::inspect_directory(options.data_dir);
    if (!seen && !seen.error().nothing_there) return seen.error();
    if (!seen) {
        const bool joins = !options.join.empty();
        if (!joins && is_joining(options.data_dir)) return interrupted_join_error(options);
        const auto identity = new_identity(options, 0);
        if (!identity && (!joins || is_founder(options)))
            return StorageError{.what = identity.error().what, .is_final = true};
        auto token_error = check_first_token(options);
        if (token_error && !joins) return token_error;
        // Only the other members can tell whether an initial member with --join will bootstrap or
        // join.
        if (token_error && is_founder(options))
            remark(token_error->what +
                   "; this member can join a cluster, but cannot bootstrap one");
        if (const auto error =
                joins && !is_founder(options) ? check_joining(options) : std::nullopt)
            return StorageError{error->what};
        return persistence::unfit_for_new_member(options.data_dir);
    }
    const auto conflict = contradiction(options, seen->identity);
    if (!conflict) return std::nullopt;
    StorageError refusal = mismatch_error(options, seen->identity, *conflict);
    if (may_reinitialise(options, seen->identity))
        refusal.what += ". A start reinitialises the directory only if it has never been used";
    return refusal;
}

bool has_met_all_initial_members(const std::filesystem::path& folder) {
    const auto survivor = persistence::Survivor::open(folder);
    if (!survivor) return true;
    const auto log = survivor->read_log(std::nullopt);
    const auto is_mutual = [](const auto& other) { return other.second.mutual; };
    return !log || std::ranges::count_if(log->others, is_mutual) + 1 >=
                       std::ssize(founders_of(survivor->identity()));
}

Result<bool, persistence::StorageError> discard_if_unused(const std::filesystem::path& folder) {
    // The open directory is locked, so no member can start until the files are deleted.
    const auto survivor = persistence::Survivor::open(folder);
    if (!survivor) return survivor.error();
    // New files would not be on the disk that a link points to.
    std::error_code ignored;
    const bool has_links =
        is_symlink(folder / "log", ignored) || is_symlink(folder / "state", ignored);
    if (has_links || !is_unused(*survivor)) return false;
    if (const auto error = persistence::discard_member(folder)) return *error;
    return true;
}

bool is_dispensable(const std::filesystem::path& folder) {
    const auto survivor = persistence::Survivor::open(folder);
    if (!survivor) return false;
    const auto log = survivor->read_log(std::nullopt);
    // Initial members that have met it would accept no other directory in its place.
    return log && (log->marks.retired || (log->others.empty() && is_unused(*survivor)));
}

}  // namespace gavel::daemon
