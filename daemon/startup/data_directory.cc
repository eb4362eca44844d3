#include "daemon/startup/data_directory.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "daemon/startup/bootstrap.h"
#include "daemon/logging/complaint.h"
#include "daemon/startup/join.h"
#include "daemon/process/stop_signals.h"
#include "daemon/startup/unused_directory.h"
#include "net/listen.h"
#include "net/resolver.h"
#include "persistence/folder.h"
#include "persistence/glance.h"

namespace gavel::daemon {
namespace {

using persistence::Identity;
using persistence::StorageError;

StorageError refusal_of_half_joined(const Options& options) {
    return {.what = options.data_dir.string() +
                    ": an earlier attempt to join a cluster was interrupted or rejected; start "
                    "with --join again, or use an empty data directory",
            .is_final = true};
}

// A cluster that is founded without it would be closed, and have no operator.
std::optional<StorageError> lack_of_first_token(const Options& options) {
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
    if (was_joining) return refusal_of_half_joined(options);
    const auto identity = new_identity(options, random_number());
    if (!identity) return StorageError{.what = identity.error().what, .is_final = true};
    if (auto lack = lack_of_first_token(options)) return *std::move(lack);
    return Newcomer{*identity};
}

// Empty: the name server has told none in time.
std::vector<Address> numeric_addresses_of(const Address& address) {
    using namespace std::chrono_literals;
    if (is_numeric(address)) return {address};
    net::look_up(address);
    const auto end = std::chrono::steady_clock::now() + 2s;
    while (net::known_of(address).is_pending && std::chrono::steady_clock::now() < end &&
           !is_asked_to_stop(2ms)) {
    }
    return net::known_of(address).addresses;
}

// Hosts may share one --join. Only one of them may then stay a cluster of its own: the first.
bool is_first_in_join(const Options& options) {
    const Address& first = options.join.front();
    const Address& listen = options.listen;
    if (first.port != listen.port) return false;
    const std::string_view host = first.host;
    const bool has_name_of_host = same_host(host, options.host_name) ||
                                  same_host(host.substr(0, host.find('.')), options.host_name);
    // Debian resolves a host's own name to loopback, whatever the others reach it at.
    if (same_host(host, listen.host) || (has_name_of_host && !is_loopback(listen))) return true;
    const auto meant = numeric_addresses_of(first);
    if (is_wildcard(listen)) return std::ranges::any_of(meant, net::is_here);
    return std::ranges::any_of(numeric_addresses_of(listen), [&](const Address& bound) {
        return std::ranges::find(meant, bound) != meant.end();
    });
}

// It would serve as a cluster of its own, while its operator takes it for a part of another.
bool is_lone_despite_join(const Options& options, const Identity& kept) {
    return !options.join.empty() && !options.initial_cluster && is_lone_founder(kept);
}

StorageError refusal_of_options(const Options& options, const Identity& kept,
                                const std::string& reason) {
    std::string what = options.data_dir.string() + ": " + reason;
    if (is_lone_founder(kept) && (options.initial_cluster || !options.join.empty())) {
        what +=
            ". To keep its data, start this member with --peer-advertise and without "
            "--initial-cluster and --join, then --join the other members to it. To discard its "
            "data, empty the directory";
    }
    return {.what = std::move(what), .is_final = true};
}

// The cluster's id is made from the list, so a mistyped address would keep founders apart for ever.
bool has_corrected_list(const Options& options, const Identity& kept) {
    const auto wanted = new_identity(options, 0);
    return options.initial_cluster && !is_lone_founder(kept) && kept.contacts.empty() && wanted &&
           wanted->initial_cluster != kept.initial_cluster;
}

// A machine that was cloned may have started once under the name of another.
bool is_another_founder(const Options& options, const Identity& kept) {
    const auto wanted = new_identity(options, 0);
    return options.initial_cluster && kept.contacts.empty() && wanted && wanted->name != kept.name;
}

// Founders that have met accept no other directories of each other, so only a new list, which all
// get, may replace theirs. A forgotten list must not turn a founder into a cluster of one.
bool may_give_way(const Options& options, const Identity& kept) {
    if (has_corrected_list(options, kept)) return true;
    if (!is_lone_founder(kept) && !options.initial_cluster) return false;
    const auto seen = persistence::glance_at(options.data_dir);
    if (!seen || seen->has_met_others) return false;
    return (!options.join.empty() && !is_founder(options)) || new_identity(options, 0);
}

// What a directory holds that these options may not fit.
struct Misfit {
    Identity kept{};
    std::optional<std::string> objection{};  // The options contradict it.
    bool is_alone{};                         // It has met nobody, and they name others.
};

enum class Remedy { none, begin_anew, begin_alone };

// Discards the directory if it gives way. The error is the refusal of one that cannot stay as it
// is.
Result<Remedy, StorageError> remedy_for(const Options& options, const Misfit& misfit) {
    const bool is_lone =
        misfit.is_alone || (misfit.objection && is_lone_despite_join(options, misfit.kept));
    const bool has_rival = is_lone && cluster_runs(options);
    const bool is_awaited = is_lone && !has_rival && is_first_in_join(options);
    // A probe that was cut short has told nothing, and no new directory would follow.
    if (is_asked_to_stop()) return StorageError{"--join: stopped before the cluster responded"};
    if ((!is_awaited || misfit.objection) && may_give_way(options, misfit.kept)) {
        const auto discarded = discard_if_unused(options.data_dir);
        if (!discarded) return discarded.error();
        if (*discarded) {
            remark(options.data_dir.string() +
                   ": reinitialising the data directory, because it was created with different "
                   "options and has never been used");
            return is_awaited ? Remedy::begin_alone : Remedy::begin_anew;
        }
    }
    if (misfit.objection) return refusal_of_options(options, misfit.kept, *misfit.objection);
    if (!misfit.is_alone) return Remedy::none;
    const std::string why =
        "the data directory belongs to a single-member cluster, so this member cannot --join "
        "another cluster";
    if (has_rival) return refusal_of_options(options, misfit.kept, why);
    remark(options.data_dir.string() + ": " + why + "; continuing as a single-member cluster");
    return Remedy::none;
}

}  // namespace

Result<OpenedLog, StorageError> open_member_log(const Options& options,
                                                std::uint64_t beyond_bytes) {
    if (auto error = persistence::finish_discarding(options.data_dir)) return *std::move(error);
    Misfit misfit;
    const auto refuse = [&](const Identity& there) {
        misfit.kept = there;
        return misfit.objection = contradiction(options, there);
    };
    persistence::LogStore::Options place{.folder = options.data_dir,
                                         .map_bytes = options.log_map_bytes,
                                         .refuse = refuse,
                                         .beyond_bytes = beyond_bytes};
    // A member that waits to join heeds the signals itself.
    const auto open = [&](const std::optional<Identity>& fresh) {
        const StopAtOnce stop;
        return persistence::LogStore::open(place, fresh);
    };
    auto log = open(std::nullopt);
    misfit.is_alone =
        log && log->acquaintances().empty() && is_lone_despite_join(options, misfit.kept);
    const bool founds_otherwise =
        log && log->last().number == 0 &&
        (has_corrected_list(options, misfit.kept) || is_another_founder(options, misfit.kept));
    Options of_newcomer = options;
    if (misfit.objection || misfit.is_alone || founds_otherwise) {
        log = StorageError{};  // Lets go of the directory.
        const auto remedy = remedy_for(options, misfit);
        if (!remedy) return remedy.error();
        if (*remedy == Remedy::begin_alone) of_newcomer.join.clear();
        log = open(std::nullopt);
    }
    bool has_joined_with_access = false;
    if (!log && log.error().nothing_there) {
        const auto fresh = newcomer_for(of_newcomer);
        if (!fresh) return fresh.error();
        place.incarnations = fresh->incarnations;
        has_joined_with_access = fresh->has_access_control;
        log = open(fresh->identity);
    }
    if (!log) return log.error();
    const auto forgotten = forget_registration(options.data_dir);
    if (!forgotten) return StorageError{forgotten.error().what};
    return OpenedLog{std::move(*log), has_joined_with_access};
}

std::optional<StorageError> check_directory(const Options& options) {
    const auto seen = persistence::glance_at(options.data_dir);
    if (!seen && !seen.error().nothing_there) return seen.error();
    if (!seen) {
        const bool joins = !options.join.empty();
        if (!joins && is_joining(options.data_dir)) return refusal_of_half_joined(options);
        const auto identity = new_identity(options, 0);
        if (!identity && (!joins || is_founder(options)))
            return StorageError{.what = identity.error().what, .is_final = true};
        auto lack = lack_of_first_token(options);
        if (lack && !joins) return lack;
        // Only the network tells whether a founder with --join founds or joins.
        if (lack && is_founder(options))
            remark(lack->what + "; this member can join a cluster, but cannot bootstrap one");
        if (const auto error =
                joins && !is_founder(options) ? check_joining(options) : std::nullopt)
            return StorageError{error->what};
        return persistence::unfit_for_new_member(options.data_dir);
    }
    const auto objection = contradiction(options, seen->identity);
    if (!objection) return std::nullopt;
    StorageError refusal = refusal_of_options(options, seen->identity, *objection);
    if (may_give_way(options, seen->identity))
        refusal.what += ". A start reinitialises the directory only if it has never been used";
    return refusal;
}

}  // namespace gavel::daemon
