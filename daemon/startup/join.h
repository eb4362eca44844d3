#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>

#include "base/result.h"
#include "daemon/config/options.h"
#include "persistence/identity.h"

namespace gavel::daemon {

// What a directory without a member is to become.
struct Newcomer {
    persistence::Identity identity{};
    // By member, as the cluster has pinned them. Nobody else can hand the newcomer a state.
    std::map<std::uint16_t, std::uint64_t> incarnations{};
    bool has_access_control{};  // Its cluster.
};

// How a member comes to a cluster that runs already: it registers with any member of it, over HTTP,
// and is told its number, which was never used before, and where the others are. What it is told
// becomes its data directory's identity; from there on it catches up like any member that was away.
//
// Asks each address in turn while the cluster cannot answer, for as long as it takes, and until
// SIGTERM or SIGINT, which are blocked. A definite no is an error.
//
// What the registration is known by, the incarnation that the directory is to have, stands in
// `.joining` in the data directory before the cluster hears of it: a start that is cut short finds
// its number again.
Result<Newcomer, ConfigError> join_cluster(const Options& options);
// Why that would fail, as far as the options and their files of TLS tell.
std::optional<ConfigError> check_joining(const Options& options);

// A member at one of the addresses of --join is ready. No cluster is before all founders have met,
// so a founder with an empty directory has lost an earlier one, and must join.
bool cluster_runs(const Options& options);

// Looks out for that while a founder waits for the others: the network may have come too late for
// the look at its start.
class LateFounder {
public:
    explicit LateFounder(const Options& options) : options_(options) {}
    // To be asked again and again.
    // After three ready responses in a row, the member empties its directory and exits with code 1.
    // If it has met all other initial members, it only exits.
    bool has_missed_the_founding();

private:
    const Options& options_;
    std::chrono::steady_clock::time_point next_look_{};
    int sightings_ = 0;
};

// A start that was to join and was cut short left its mark: this directory must found no cluster.
bool is_joining(const std::filesystem::path& folder);
// To be called before the member serves. Who had a log once must not get its number back without
// it: an acceptor that lost its memory joins under a new one. Durable when it returns.
Result<void, ConfigError> forget_registration(const std::filesystem::path& folder);

}  // namespace gavel::daemon
