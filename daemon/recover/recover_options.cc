#include <CLI/CLI.hpp>
#include <algorithm>

#include "api/durations.h"
#include "base/command_line.h"
#include "daemon/config/help_text.h"
#include "daemon/recover/recover.h"
#include "daemon/recover/recovery.h"
#include "daemon/startup/bootstrap.h"
#include "persistence/folder.h"

namespace gavel::daemon {
namespace {

struct Texts {
    std::vector<std::string> data_dirs{};
    std::string backup{};
    std::string get{};
    std::vector<std::string> exported{};
    std::string output = "text";
    std::string make_cluster{};
    std::string peer_address{};
    std::string name{};
    std::string accept_loss{};
    std::string skip_slots{};
    std::string access{};
    std::string lock_pause{};
};

// By the folders themselves, since links and mounts give one folder many names.
bool lies_within(const std::filesystem::path& inner, const std::filesystem::path& outer) {
    std::error_code ignored;  // A folder that is not there holds nothing.
    auto above = std::filesystem::weakly_canonical(
        std::filesystem::absolute(persistence::plain(inner), ignored), ignored);
    while (above.has_relative_path()) {
        above = above.parent_path();
        if (std::filesystem::equivalent(above, persistence::plain(outer), ignored)) return true;
    }
    return false;
}

std::optional<ConfigError> check_extraction(const RecoverOptions& options) {
    if (!options.get && !options.exported) return std::nullopt;
    if (!options.backup) return ConfigError{"--get and --export require --backup"};
    if ((options.get && options.exported) || options.make_cluster || options.json)
        return ConfigError{"specify only one of --get, --export, --make-cluster and -o json"};
    if (!options.exported) return std::nullopt;
    const auto& [prefix, folder] = *options.exported;
    if (!prefix.ends_with('/')) {
        return ConfigError{"--export: the prefix '" + prefix +
                           "' must end in '/'; to read one key, use --get"};
    }
    if (folder.empty()) return ConfigError{"a directory path is empty"};
    return std::nullopt;
}

std::optional<ConfigError> check(const RecoverOptions& options) {
    if (options.data_dirs.empty() != options.backup.has_value()) {
        return ConfigError{
            "specify either --data-dir, once for each surviving directory, or --backup (see gaveld "
            "recover --help)"};
    }
    if (options.backup && (options.fill_gaps || !options.skipped_slots.empty())) {
        return ConfigError{
            "--fill-gaps and --skip-slots require --data-dir, because a backup has no log"};
    }
    if (options.data_dirs.size() > data_dirs_max) {
        return ConfigError{"--data-dir: at most " + std::to_string(data_dirs_max) +
                           " directories are allowed"};
    }
    const bool nameless = std::ranges::any_of(options.data_dirs, &std::filesystem::path::empty);
    if (nameless || (options.make_cluster && options.make_cluster->empty())) {
        return ConfigError{"a directory path is empty"};
    }
    for (const auto& given : options.data_dirs) {
        if (options.make_cluster && lies_within(*options.make_cluster, given)) {
            return ConfigError{"--make-cluster: the directory is inside " + given.string() +
                               ", which must not be modified; choose a directory outside it"};
        }
    }
    if (options.name && !is_member_name(*options.name)) {
        return ConfigError{"--name: '" + *options.name +
                           "' is invalid: expected 1 to 63 characters from a-z, 0-9 and '-'"};
    }
    if (options.make_cluster && !options.peer_address) {
        return ConfigError{
            "--make-cluster requires --peer-address, the address at which other members will reach "
            "the new member"};
    }
    const bool for_making =
        options.peer_address || options.name || options.accept_loss || options.force;
    if (for_making && !options.make_cluster) {
        return ConfigError{
            "--peer-address, --name, --accept-loss and --force require --make-cluster"};
    }
    if (options.access && !options.make_cluster)
        return ConfigError{"--access requires --make-cluster"};
    return check_extraction(options);
}

HelpGroup help_group(const CLI::App& app, std::string title,
                     std::initializer_list<const char*> flags) {
    HelpGroup group{.title = std::move(title)};
    for (const char* flag : flags) {
        const CLI::Option& option = *app.get_option(flag);
        std::string term = flag;
        if (!option.get_snames().empty()) term.insert(0, '-' + option.get_snames().front() + ", ");
        if (option.get_items_expected_max() > 0) term += ' ' + option.get_type_name();
        group.rows.push_back({term, option.get_description()});
    }
    return group;
}

std::string recover_help(const CLI::App& app) {
    return R"(gaveld recover creates a new cluster from a backup, or from the surviving data directories after a
permanent loss of quorum. It can also read keys from a backup while the cluster keeps running.

Usage:
  gaveld recover --data-dir DIR [--data-dir DIR ...] [OPTIONS]
  gaveld recover --backup FILE [OPTIONS]
  gaveld recover --backup FILE (--get KEY | --export PREFIX/ DIR)

Without --make-cluster, it only reports what would be kept and what would be lost. It never modifies
its input. Stop all old members before --make-cluster. Options are read only from the command line.
See docs/backup.md and docs/recovery.md for the procedures.
)" +
           render_help(
               {help_group(app, "Input", {"--data-dir", "--backup", "--fill-gaps", "--skip-slots"}),
                help_group(app, "Reading a backup", {"--get", "--export"}),
                help_group(app, "New cluster",
                           {"--make-cluster", "--peer-address", "--accept-loss", "--access",
                            "--name", "--above", "--lock-pause", "--force"}),
                help_group(app, "General", {"--output", "--help"})}) +
           R"(
Examples:
  # Inspect a backup. The report shows the cluster ID for --accept-loss.
  gaveld recover --backup gavel.backup

  # Restore it, with its identities, access tokens and policies.
  gaveld recover --backup gavel.backup --make-cluster restored \
      --peer-address 10.0.0.1:7500 --accept-loss CLUSTER --access keep

  # Read a tree from an encrypted backup.
  age -d -i key.txt gavel.backup | gaveld recover --backup - --export prod/ prod

  # Inspect the data directories of two surviving members.
  gaveld recover --data-dir n1 --data-dir n2
)";
}

}  // namespace

Result<RecoverOptions, ConfigError> parse_recover_options(std::span<const std::string> arguments) {
    RecoverOptions options;
    // CLI11 takes a leading zero for octal, which would make a padded token smaller.
    const auto as_decimal = [](std::string text) {
        while (text.size() > 1 && text[0] == '0' && text[1] >= '0' && text[1] <= '9')
            text.erase(0, 1);
        return text;
    };
    Texts texts;
    CLI::App app;
    app.set_help_flag("-h,--help", "Print the help, then exit.");
    app.add_option("--data-dir", texts.data_dirs,
                   "Data directory of a stopped, surviving member. Repeat the option for each "
                   "directory, up to 32.")
        ->type_name("DIR")
        ->allow_extra_args(false);
    app.add_option("--backup", texts.backup,
                   "File created by gavel backup, or - for standard input. Use it instead of "
                   "--data-dir when no data directory survives.")
        ->type_name("FILE");
    app.add_option("--get", texts.get, "Write the value of this key to standard output.")
        ->type_name("KEY");
    app.add_option("--export", texts.exported,
                   "Write the keys with this prefix as files into a new or empty directory, from "
                   "which gavel apply restores them.")
        ->type_name("PREFIX/ DIR")
        ->expected(2)
        ->allow_extra_args(false);
    app.add_option("-o,--output", texts.output,
                   "Format of the report: text or json. Default: text.")
        ->type_name("FORMAT");
    app.add_option("--make-cluster", texts.make_cluster,
                   "Create a new single-member cluster in this directory, which must be empty or "
                   "not exist. Requires --peer-address, --accept-loss and --access.")
        ->type_name("DIR");
    app.add_option("--peer-address", texts.peer_address,
                   "Address at which other members will reach the new member.")
        ->type_name("HOST:PORT");
    app.add_option("--name", texts.name,
                   "Name of the new member. Default: the name in the most recent data directory, "
                   "or in the backup.")
        ->type_name("NAME");
    app.add_option("--accept-loss", texts.accept_loss,
                   "Confirm the losses that the report lists. The value is the ID of the old "
                   "cluster, as shown in the report.")
        ->type_name("CLUSTER");
    app.add_option("--above", options.above,
                   "Start revisions and fencing tokens above this number. It is needed only if a "
                   "wrong clock has led to a higher revision than the report shows.")
        ->type_name("REVISION")
        ->transform(as_decimal)
        ->check(CLI::Range(std::uint64_t{0}, revision_max).description(""));
    app.add_option("--lock-pause", texts.lock_pause,
                   "Time for which the new cluster grants no locks, so that old holders can stop. "
                   "Default: the longest TTL plus lock-delay of the last month, and at least 1m.")
        ->type_name("DURATION");
    app.add_flag("--fill-gaps", options.fill_gaps,
                 "Also execute accepted commands that follow slots with unknown content. Requires "
                 "--data-dir.");
    app.add_option("--skip-slots", texts.skip_slots,
                   "Skip these slots if their commands cannot be decoded, like gaveld "
                   "--skip-slots. Requires --data-dir.")
        ->type_name("N,…");
    app.add_option(
           "--access", texts.access,
           "Who may use the new cluster. keep restores the identities, access tokens and "
           "policies; reset admits only the Unix socket; open confirms that a state without "
           "restrictions admits every client.")
        ->type_name("keep|reset|open");
    app.add_flag("--force", options.force,
                 "Create the cluster even if a process responds at an old member's address, or the "
                 "address cannot be resolved. If the old cluster is still running, two clusters "
                 "will grant the same locks.");
    try {
        parse_command_line(app, arguments);
    } catch (const CLI::CallForHelp&) {
        options.print = recover_help(app);
        return options;
    } catch (const CLI::ParseError& error) {
        return ConfigError{std::string(error.what()) + " (see gaveld recover --help)"};
    }
    if (texts.output != "text" && texts.output != "json") {
        return ConfigError{"-o: '" + texts.output + "' is invalid: expected text or json"};
    }
    if (app.count("--access") > 0) {
        if (texts.access == "keep") options.access = AccessChoice::keep;
        if (texts.access == "reset") options.access = AccessChoice::reset;
        if (texts.access == "open") options.access = AccessChoice::open;
        if (!options.access) {
            return ConfigError{"--access: '" + texts.access +
                               "' is invalid: expected keep, reset or open"};
        }
    }
    if (app.count("--lock-pause") > 0) {
        const auto pause = api::parse_duration(texts.lock_pause);
        if (!pause || *pause > std::chrono::days(7)) {
            return ConfigError{"--lock-pause: '" + texts.lock_pause +
                               "' is invalid: expected a duration from 0s to 168h"};
        }
        options.lock_pause = pause->count();
    }
    options.json = texts.output == "json";
    options.data_dirs.assign(texts.data_dirs.begin(), texts.data_dirs.end());
    if (app.count("--backup") > 0) options.backup = texts.backup;
    if (app.count("--get") > 0) options.get = texts.get;
    if (app.count("--export") > 0) options.exported = {texts.exported[0], texts.exported[1]};
    if (app.count("--make-cluster") > 0) options.make_cluster = texts.make_cluster;
    if (app.count("--name") > 0) options.name = texts.name;
    if (app.count("--accept-loss") > 0) options.accept_loss = texts.accept_loss;
    if (app.count("--peer-address") > 0) {
        auto address = parse_address(texts.peer_address);
        if (!address) return ConfigError{"--peer-address: " + address.error().what};
        const auto error = check_peer_address(*address, "--peer-address");
        if (error) return *error;
        if (is_wildcard(*address))
            return ConfigError{"--peer-address: members cannot connect to the wildcard address " +
                               to_string(*address)};
        options.peer_address = *address;
    }
    const auto skipped = parse_slots(texts.skip_slots);
    if (!skipped) {
        return ConfigError{"--skip-slots: '" + texts.skip_slots +
                           "' is invalid: expected comma-separated slot numbers, at most " +
                           std::to_string(skipped_slots_max)};
    }
    options.skipped_slots = *skipped;
    if (const auto error = check(options)) return *error;
    return options;
}

}  // namespace gavel::daemon
