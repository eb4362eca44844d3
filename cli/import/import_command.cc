// This file implements `gavel import`.
#include <CLI/CLI.hpp>

#include "base/text_format.h"
#include "cli/arguments/options.h"
#include "cli/client/format_level.h"
#include "cli/commands.h"
#include "cli/import/existing_keys.h"
#include "cli/import/writer.h"
#include "cli/output/render.h"

namespace gavel::cli {
namespace {

struct ImportOptions {
    std::string service{};
    std::string source{};
    std::string from{};
    std::string to{};
    std::string consul_endpoint{};
    bool overwrites{};
    bool skips_invalid{};
    bool copies_ephemeral{};
    bool is_dry_run{};
    Note note{};
};

// A dry run prints all lines, because listing them is its purpose.
void print_warnings(const Context& context, const std::vector<std::string>& lines,
                    bool prints_all) {
    const std::size_t shown = prints_all ? lines.size() : std::min<std::size_t>(lines.size(), 20);
    for (std::size_t i = 0; i < shown; ++i) context.say(lines[i], Tone::warning);
    if (lines.size() > shown)
        context.say("and " + std::to_string(lines.size() - shown) +
                    " more; use --dry-run to list them all");
}

void print_imported(const Context& context, const ImportPlan& plan, bool is_dry_run) {
    if (context.format == Format::value) {
        context.out << plan.keys.size() << '\n';
    } else if (context.format == Format::table) {
        context.out << (is_dry_run ? "would copy " : "copied ")
                    << count_text(plan.keys.size(), "key");
        context.out << "; unchanged: " << plan.unchanged << ", replaced: " << plan.different.size()
                    << ", ephemeral: " << plan.ephemeral.size()
                    << ", invalid: " << plan.invalid.size() << '\n';
    } else {
        print_json(context, {{"copied", plan.keys.size()},
                             {"replaced", plan.different.size()},
                             {"same", plan.unchanged},
                             {"ephemeral", plan.ephemeral.size()},
                             {"unfit", plan.invalid.size()},
                             {"dry_run", is_dry_run}});
    }
}

// Reports the keys that are skipped or replaced. Returns an exit code if the import must stop.
std::optional<int> validate_plan(const Context& context, const ImportPlan& plan,
                                 const ImportOptions& options) {
    print_warnings(context, plan.ephemeral, options.is_dry_run);
    if (!plan.ephemeral.empty())
        context.say(
            "ephemeral keys are skipped; if a program needs them, its data may be unusable unless "
            "you copy them as ordinary keys with --with-ephemeral");
    print_warnings(context, plan.different, options.is_dry_run);
    print_warnings(context, plan.invalid, options.is_dry_run);
    if (!plan.invalid.empty()) {
        const std::string keys = count_text(plan.invalid.size(), "key");
        const std::string risk = "the data may then be unusable, as Vault's is if a key is missing";
        if (!options.skips_invalid) {
            return context.fail(
                "nothing was written, because " + keys +
                    " cannot be imported; --skip-unfit imports only the others, but " + risk,
                exit_invalid);
        }
        context.say("warning: skipping " + keys + "; " + risk, Tone::warning);
    }
    if (!plan.different.empty() && !options.overwrites)
        return context.fail("nothing was written; use --overwrite to replace the keys that differ",
                            exit_conflict);
    return std::nullopt;
}

// The level is requested only if it matters, because that needs a permission of its own.
std::optional<Failure> check_long_names(const Context& context, ImportPlan& plan) {
    if (!has_long_names(plan)) return std::nullopt;
    Client client(context.endpoints);
    const auto level = read_format_level(client);
    if (!level && level.error().code != "forbidden") return level.error();
    if (!level) {
        context.say(
            "some key names are longer than 400 bytes, which requires format level 8; you lack the "
            "permission to check the level, so these keys are written first",
            Tone::warning);
    } else if (*level < multi_tenant_level) {
        context.say(describe_missing_level("a key name longer than 400 bytes"), Tone::warning);
        reject_long_names(plan);
    }
    return std::nullopt;
}

SourceKeys read_source_keys(const ImportOptions& options) {
    if (options.service == "consul") return read_consul_export(options.source);
    if (options.service == "etcd") return read_etcd_export(options.source);
    return read_zookeeper(options.source, '/' + options.from);
}

int import_keys(const Context& context, ImportOptions options) {
    const bool drops_first_slash = options.service != "consul";
    options.from = normalise_tree_name(options.from, drops_first_slash);
    std::optional<Endpoint> consul;
    if (!options.consul_endpoint.empty()) {
        const auto endpoint =
            parse_endpoint(options.consul_endpoint, context.endpoints.front().is_secure);
        if (!endpoint)
            return context.fail("--consul-endpoint: " + endpoint.error().text, exit_invalid);
        consul = *endpoint;
        consul->credentials = context.endpoints.front().credentials;
        consul->offers_sign_in = false;
    }
    ImportWriter writer(context, options.note, consul);
    if (const auto failure = writer.check_consul_endpoint()) return context.fail(*failure);

    auto found = read_source_keys(options);
    if (!found) return context.fail(found.error().text);
    const ImportRules rules{options.from, normalise_tree_name(options.to, true), drops_first_slash,
                            consul.has_value(), options.copies_ephemeral};
    ImportPlan plan = plan_import(*std::move(found), rules);
    if (plan.found == 0 && !options.from.empty())
        return context.fail("the source has no key at or under " + options.from, exit_not_found);
    const auto is_empty = [](const auto& key) { return key.second.value.empty(); };
    if (options.service == "etcd" && !plan.keys.empty() && std::ranges::all_of(plan.keys, is_empty))
        context.say("all values are empty; check that the export was not created with --keys-only",
                    Tone::warning);
    if (const auto failure = check_long_names(context, plan)) return context.fail(*failure);
    if (const auto failure = compare_with_cluster(context, plan, rules))
        return context.fail(*failure);
    if (const auto code = validate_plan(context, plan, options)) return *code;
    if (const auto failure = options.is_dry_run ? std::nullopt : writer.write(plan.keys)) {
        context.say("copied " + std::to_string(writer.written()) + " of " +
                    std::to_string(plan.keys.size()) +
                    " keys; fix the error, then run the same command again to resume");
        if (writer.written() > 0) return context.fail(describe(*failure), exit_in_doubt);
        return context.fail(*failure);
    }
    print_imported(context, plan, options.is_dry_run);
    return exit_success;
}

void add_import_of(CLI::App& group, Action& action, const char* service, const char* help,
                   const char* source, const char* source_help) {
    auto options = std::make_shared<ImportOptions>(ImportOptions{.service = service});
    auto* command = group.add_subcommand(service, help);
    command->add_option(source, options->source, source_help)->required();
    add_name(*command, "--from", options->from,
             "Import only this key and the keys under it, and strip this prefix from their names");
    add_name(*command, "--to", options->to, "Prefix to add to the imported keys");
    add_name(
        *command, "--consul-endpoint", options->consul_endpoint,
        "A member's --consul-listen address; required for keys with flags or empty path segments")
        ->type_name("URL");
    command->add_flag("--overwrite", options->overwrites,
                      "Replace existing keys that have a different value");
    command->add_flag("--skip-unfit", options->skips_invalid,
                      "Skip keys that cannot be imported; the remaining data may be unusable");
    command->add_flag("--with-ephemeral", options->copies_ephemeral,
                      "Also copy keys that belong to sessions or leases, as ordinary keys");
    command->add_flag("--dry-run", options->is_dry_run,
                      "Show what would be copied without writing anything");
    add_note_options(*command, options->note);
    command->callback([&action, options] {
        action = [options](Context& context) { return import_keys(context, *options); };
    });
}

}  // namespace

void add_import_commands(CLI::App& app, Action& action) {
    auto* group = app.add_subcommand("import", "Import keys from Consul, etcd or ZooKeeper");
    group->require_subcommand(1);
    add_import_of(*group, action, "consul", "Import keys from a Consul KV export", "FILE",
                  "Output of consul kv export, or - for standard input");
    add_import_of(*group, action, "etcd", "Import keys from an etcd JSON export", "FILE",
                  "Output of etcdctl get --prefix '' -w json, or - for standard input");
    add_import_of(*group, action, "zookeeper", "Import znodes from a running ZooKeeper ensemble",
                  "ADDRESS", "Connection string: HOST[:PORT][,HOST[:PORT]...][/CHROOT]");
}

}  // namespace gavel::cli
