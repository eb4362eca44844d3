#include "daemon/recover/recover.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <limits>
#include <map>
#include <utility>

#include "base/hex.h"
#include "base/text_format.h"
#include "core/history_id.h"
#include "core/membership/address_book.h"
#include "core/membership/roster.h"
#include "daemon/logging/complaint.h"
#include "daemon/node/clock.h"
#include "daemon/recover/extract.h"
#include "daemon/recover/reachability.h"
#include "daemon/recover/recover_report.h"
#include "daemon/recover/recovery.h"
#include "daemon/recover/restore.h"
#include "daemon/recover/witness.h"
#include "daemon/startup/bootstrap.h"
#include "persistence/failure.h"
#include "persistence/new_member.h"
#include "statemachine/access/access_state.h"
#include "statemachine/refounding.h"

namespace gavel::daemon {
namespace {

namespace fs = std::filesystem;

constexpr int exit_usage = 2;
constexpr std::chrono::milliseconds knock_patience{2'000};

int refuse_recovery(const std::string& what) {
    complain("recover: " + what);
    return exit_failure;
}

// A damaged file may show itself as a signal in the middle of anything: the line is made before.
std::array<char, 4'352> last_line{};

extern "C" void end_for_a_damaged_file(int) {
    persistence::end_process(std::string_view(last_line.data()));
}

void watch_for_damage(const std::string& folder) {
    std::snprintf(last_line.data(), last_line.size(),
                  "gaveld: recover: cannot read a page of %s: the disk is failing or a file is "
                  "corrupt; omit that directory\n",
                  one_line(folder).c_str());
    for (const int signal : {SIGBUS, SIGSEGV}) std::signal(signal, end_for_a_damaged_file);
}

void watch_no_more() {
    for (const int signal : {SIGBUS, SIGSEGV}) std::signal(signal, SIG_DFL);
}

statemachine::DurationMs lock_pause(const RecoverOptions& options,
                                    const statemachine::Machine& state) {
    return options.lock_pause.value_or(statemachine::safe_lock_pause(state));
}

using Refusal = std::optional<std::string>;

Refusal unfit_for_making(const RecoverOptions& options, const std::string& cluster,
                         const statemachine::Machine& state) {
    if (options.accept_loss != cluster) {
        const std::string want =
            "--accept-loss " + cluster + " to confirm the losses in the report";
        if (!options.accept_loss) return "no cluster was created: add " + want;
        return "no cluster was created: the data does not belong to cluster " +
               *options.accept_loss + "; use " + want;
    }
    // The state may be older than the restriction of the cluster that it comes from.
    const bool is_open = !state.access()->is_narrowed();
    if (options.access != AccessChoice::reset &&
        options.access != (is_open ? AccessChoice::open : AccessChoice::keep)) {
        return is_open ? "no cluster was created: this state gives every client full access; use "
                         "--access reset to admit only the Unix socket, or --access open"
                       : "no cluster was created: access control is enabled, so review the "
                         "identities in the report and use --access keep or --access reset";
    }
    if (const auto error = persistence::unfit_for_state(*options.make_cluster)) return error->what;
    return std::nullopt;
}

// What needs no look at the network.
Refusal unfit(const RecoverOptions& options, std::span<const Witness> witnesses,
              const Recovery& recovery) {
    for (const Witness& witness : witnesses) {
        if (witness.is_too_new) return witness.trouble;
        if (!witness.trouble.empty()) {
            return witness.trouble +
                   "; omit this directory, because a new cluster can be created only from readable "
                   "ones";
        }
    }
    if (recovery.could_go_on) {
        return "no recovery is needed: these directories form a quorum; start gaveld on each, with "
               "--peer-addresses if their addresses have changed";
    }
    return unfit_for_making(options, witnesses[recovery.best].identity.cluster_id, recovery.state);
}

using Whereabouts = std::multimap<statemachine::MemberNumber, Address>;

// Where the directories have heard that members are, those included that the state does not know
// yet.
Whereabouts whereabouts_in(std::span<const Witness> witnesses, const Recovery& recovery) {
    Whereabouts heard;
    for (const Witness& witness : witnesses) {
        heard.merge(core::AddressBook::addresses_in(witness.log.marks.addresses));
        const auto contacts = core::parse_contacts(witness.identity.contacts);
        if (!contacts) continue;
        for (const auto& [member, address] : *contacts) heard.emplace(member.number, address);
    }
    const auto members = recovery.members();
    std::erase_if(heard, [&](const auto& one) {
        return core::is_gone(recovery.state.globals(), one.first) &&
               std::ranges::count(members, one.first, &statemachine::Member::id) == 0;
    });
    return heard;
}

// Two clusters must not both believe that they are the one.
Refusal still_alive(const std::vector<statemachine::Member>& members,
                    const std::vector<std::string>& newcomers, const Whereabouts& heard = {}) {
    std::vector<Address> addresses;
    std::map<Address, std::string> whose;
    const auto add = [&](const Result<Address, ConfigError>& address, const std::string& who) {
        if (address && whose.emplace(*address, who).second) addresses.push_back(*address);
    };
    for (const auto& member : members) add(parse_address(member.peer_address), names_of({member}));
    for (const auto& [member, address] : heard) add(address, "member " + std::to_string(member));
    for (const auto& address : newcomers) add(parse_address(address), "a joining member");
    Refusal unknown;
    for (const Knock& knock : knock_at(addresses, knock_patience)) {
        const std::string at = to_string(knock.at) + ", the address of " + whose.at(knock.at);
        if (knock.answered) {
            return "the old cluster may still be running: a process responds at " + at +
                   "; stop it permanently, or use --force if it is not a member";
        }
        if (!knock.is_unknown || unknown) continue;
        unknown =
            "the old cluster may still be running: cannot check " + at + " (" + knock.said +
            "); fix the name resolution, or use --force if that member is permanently stopped";
    }
    return unknown;
}

persistence::Identity recovered_identity(const RecoverOptions& options,
                                         statemachine::MemberNumber number,
                                         const std::string& old_name,
                                         const statemachine::Globals& globals) {
    const std::string name = options.name.value_or(old_name);
    const std::string address = to_string(*options.peer_address);
    return {.cluster_id = hex(random_number()) + hex(random_number()),
            .name = name,
            .member = number,
            .incarnation = random_number() | 1,
            .alpha = globals.alpha,
            .format_level = statemachine::newest_level,
            .initial_cluster = name + '=' + address,
            .peer_address = address};
}

std::optional<persistence::StorageError> make(const RecoverOptions& options,
                                              const statemachine::Machine& state,
                                              const std::string& old_cluster_id,
                                              statemachine::Revision base,
                                              const persistence::Identity& identity) {
    auto fresh = statemachine::refound(state, base,
                                       {.id = identity.member,
                                        .name = identity.name,
                                        .peer_address = identity.peer_address,
                                        .role = statemachine::Role::voter,
                                        .incarnation = identity.incarnation},
                                       options.access != AccessChoice::reset
                                           ? statemachine::OldAccess::kept
                                           : statemachine::OldAccess::dropped);
    statemachine::succeed(fresh.globals, core::fingerprint_of(old_cluster_id, state.globals()),
                          lock_pause(options, state));
    return persistence::make_member({*options.make_cluster, identity}, fresh.rows, fresh.globals);
}

template <class Told>
int print(const RecoverOptions& options, const Told& report) {
    const std::string text = options.json ? json_of(report) : text_of(report);
    std::fputs(text.c_str(), stdout);
    if (std::fflush(stdout) == 0) return 0;
    const std::string made = report.made ? "; the new cluster was created nevertheless" : "";
    return refuse_recovery("cannot write to standard output" + made);
}

int look_and_make(const RecoverOptions& options) {
    std::vector<Witness> witnesses;
    for (const auto& folder : options.data_dirs) {
        watch_for_damage(folder.string());
        witnesses.push_back(examine(folder));
    }
    // Any of them may be read again from here on.
    if (witnesses.size() > 1)
        watch_for_damage("one of the directories (inspect each separately to find it)");
    check_consistency(witnesses);
    const auto recovery = recover_from(witnesses, options.fill_gaps, wall_now(), options.above,
                                       options.skipped_slots);
    watch_no_more();
    Report report{.witnesses = witnesses, .recovery = recovery, .made = {}, .made_in = {}};
    if (recovery) report.lock_pause = lock_pause(options, recovery->state);
    if (!recovery || !options.make_cluster) {
        const int printed = print(options, report);
        return recovery ? printed : refuse_recovery(recovery.error().what);
    }

    const Witness& best = witnesses[recovery->best];
    auto refusal = unfit(options, witnesses, *recovery);
    if (!refusal && !options.force) {
        refusal = still_alive(recovery->members(), recovery->newcomers,
                              whereabouts_in(witnesses, *recovery));
    }
    if (!refusal) {
        const auto identity = recovered_identity(options, recovery->next_member, best.identity.name,
                                                 recovery->state.globals());
        if (const auto error = make(options, recovery->state, best.identity.cluster_id,
                                    recovery->base, identity)) {
            refusal = error->what;
        } else {
            report.made = identity;
            report.made_in = *options.make_cluster;
            report.keeps_access = options.access != AccessChoice::reset;
        }
    }
    const int printed = print(options, report);
    return refusal ? refuse_recovery(*refusal) : printed;
}

int print_extracted(std::string_view bytes) {
    const bool is_written = std::fwrite(bytes.data(), 1, bytes.size(), stdout) == bytes.size();
    return is_written && std::fflush(stdout) == 0
               ? 0
               : refuse_recovery("cannot write to standard output");
}

int get_from_backup(const statemachine::Machine& state, const std::string& key) {
    const auto found = extract_key(state, key);
    return found ? print_extracted((*found)->value.view()) : refuse_recovery(found.error().what);
}

int export_from_backup(const statemachine::Machine& state, const RecoverOptions::Export& tree) {
    const auto count = extract_tree(state, tree.prefix, tree.folder);
    if (!count) return refuse_recovery(count.error().what);
    return print_extracted("exported " + count_text(*count, "key") + " at revision " +
                           std::to_string(state.revision()) + " to " +
                           one_line(tree.folder.string()) + '\n');
}

// Everything is lost but a copy of the state.
int restore(const RecoverOptions& options) {
    const auto backup = read_backup(*options.backup);
    if (!backup) return refuse_recovery(backup.error().what);
    if (options.get) return get_from_backup(backup->state, *options.get);
    if (options.exported) return export_from_backup(backup->state, *options.exported);
    const auto& globals = backup->state.globals();
    const auto base =
        first_revision_beyond({globals.revision(), globals.time, options.above}, wall_now());
    if (!base) return refuse_recovery("no revisions are left for a new cluster");
    // The new state names one number beyond.
    if (globals.next_member >= std::numeric_limits<statemachine::MemberNumber>::max()) {
        return refuse_recovery("no member IDs are left for a new cluster");
    }
    RestoreReport report{.file = *options.backup,
                         .backup = *backup,
                         .base = *base,
                         .lock_pause = lock_pause(options, backup->state)};
    if (!options.make_cluster) return print(options, report);

    auto refusal = unfit_for_making(options, backup->header.cluster_id, backup->state);
    if (!refusal && !options.force) {
        std::vector<statemachine::Member> members;
        for (const auto& epoch : globals.epochs) {
            members.insert(members.end(), epoch.members.begin(), epoch.members.end());
        }
        refusal = still_alive(members, {});
    }
    if (!refusal) {
        // Members that joined after the backup had numbers above this; none of them comes back, for
        // it is another cluster.
        const auto identity =
            recovered_identity(options, globals.next_member, backup->header.name, globals);
        if (const auto error =
                make(options, backup->state, backup->header.cluster_id, *base, identity)) {
            refusal = error->what;
        } else {
            report.made = identity;
            report.made_in = *options.make_cluster;
            report.keeps_access = options.access != AccessChoice::reset;
        }
    }
    const int printed = print(options, report);
    return refusal ? refuse_recovery(*refusal) : printed;
}

}  // namespace

int run_recover(std::span<const std::string> arguments) {
    // Whoever reads the report may leave; that it could not be written is then said, after the
    // work.
    std::signal(SIGPIPE, SIG_IGN);
    const auto options = parse_recover_options(arguments);
    if (!options) {
        complain(options.error().what);
        return exit_usage;
    }
    if (!options->print) return options->backup ? restore(*options) : look_and_make(*options);
    std::fputs(options->print->c_str(), stdout);
    return std::fflush(stdout) == 0 ? 0 : refuse_recovery("cannot write to standard output");
}

}  // namespace gavel::daemon
