// gavel import
#include <CLI/CLI.hpp>

#include "base/base64.h"
#include "base/hex.h"
#include "cli/api_call.h"
#include "cli/commands.h"
#include "cli/import/writer.h"
#include "cli/options.h"
#include "cli/render.h"

namespace gavel::cli {
namespace {

struct ImportOptions {
    std::string service{};
    std::string source{};
    std::string from{};
    std::string to{};
    std::string consul_endpoint{};
    bool overwrites{};
    bool skips_unfit{};
    bool copies_ephemeral{};
    bool is_dry{};
    Note note{};
};

// What the cluster has of the keys already.
struct ImportOverlap {
    std::size_t same{};
    std::vector<std::string> different{};
};

// Takes the keys out that are there as they are.
Result<ImportOverlap, Failure> take_out_present(const Context& context, ImportedKeys& keys) {
    ImportOverlap overlap;
    if (keys.empty()) return overlap;
    const std::string& first = keys.begin()->first;
    const std::string common(first.begin(), std::ranges::mismatch(first, keys.rbegin()->first).in1);
    const std::string prefix = common.substr(0, common.rfind('/') + 1);
    Client client(context.endpoints);
    const auto compare = [&](const nlohmann::json& items) {
        for (const auto& item : items) {
            const auto key = keys.find(text_of(item, "key"));
            if (key == keys.end()) continue;
            const std::string flags =
                item.value("consul", nlohmann::json::object()).value("flags", "0");
            const bool has_flags = flags == std::to_string(key->second.flags);
            key->second.clears_flags = flags != "0" && key->second.flags == 0;
            if (item.contains("session")) {
                overlap.different.push_back(key->first +
                                            ": the cluster has it as an ephemeral key");
            } else if (has_flags && text_of(item, "value") == base64(key->second.value)) {
                keys.erase(key);
                ++overlap.same;
            } else {
                overlap.different.push_back(key->first + ": the cluster has " +
                                            (has_flags ? "another value" : "other flags"));
            }
        }
    };
    const auto failure = fetch_pages(
        client, "/v1/config?values=base64&prefix=" + percent_encode(prefix), "items", compare);
    if (failure) return *failure;
    return overlap;
}

void say_some(const Context& context, const std::vector<std::string>& lines) {
    constexpr std::size_t shown_max = 20;
    for (std::size_t i = 0; i < std::min(lines.size(), shown_max); ++i)
        context.say(lines[i], Tone::warning);
    if (lines.size() > shown_max)
        context.say("and " + std::to_string(lines.size() - shown_max) + " more");
}

void print_imported(const Context& context, const ImportPlan& plan, const ImportOverlap& overlap,
                    bool is_dry) {
    if (context.format == Format::value) {
        context.out << plan.keys.size() << '\n';
    } else if (context.format == Format::table) {
        context.out << (is_dry ? "would copy " : "copied ") << plan.keys.size()
                    << (plan.keys.size() == 1 ? " key" : " keys");
        context.out << "; there already: " << overlap.same
                    << ", ephemeral: " << plan.ephemeral.size() << ", unfit: " << plan.unfit.size()
                    << '\n';
    } else {
        print_json(context, {{"copied", plan.keys.size()},
                             {"replaced", overlap.different.size()},
                             {"same", overlap.same},
                             {"ephemeral", plan.ephemeral.size()},
                             {"unfit", plan.unfit.size()},
                             {"dry_run", is_dry}});
    }
}

ForeignKeys read_foreign(const ImportOptions& options) {
    if (options.service == "consul") return read_consul_export(options.source);
    if (options.service == "etcd") return read_etcd_export(options.source);
    return read_zookeeper(options.source, '/' + options.from);
}

int import_keys(const Context& context, ImportOptions options) {
    const bool drops_first_slash = options.service != "consul";
    options.from = tree_named(options.from, drops_first_slash);
    std::optional<Endpoint> consul;
    if (!options.consul_endpoint.empty()) {
        const auto endpoint =
            parse_endpoint(options.consul_endpoint, context.endpoints.front().is_secure);
        if (!endpoint)
            return context.fail("--consul-endpoint: " + endpoint.error().text, exit_invalid);
        consul = *endpoint;
        consul->credentials = context.endpoints.front().credentials;
    }
    ImportWriter writer(context, options.note, consul, options.overwrites);
    if (const auto failure = writer.check_consul_endpoint()) return context.fail(*failure);

    auto found = read_foreign(options);
    if (!found) return context.fail(found.error().text);
    ImportPlan plan = plan_import(*std::move(found),
                                  {options.from, tree_named(options.to, true), drops_first_slash,
                                   consul.has_value(), options.copies_ephemeral});
    if (plan.found == 0 && !options.from.empty())
        return context.fail("there is no key at or below " + options.from, exit_not_found);
    say_some(context, plan.ephemeral);
    if (!plan.ephemeral.empty())
        context.say("these are left out; --with-ephemeral copies them as ordinary keys");
    const auto is_empty = [](const auto& key) { return key.second.value.empty(); };
    if (options.service == "etcd" && !plan.keys.empty() && std::ranges::all_of(plan.keys, is_empty))
        context.say("all values are empty, as in an export with --keys-only", Tone::warning);
    say_some(context, plan.unfit);
    if (!plan.unfit.empty() && !options.skips_unfit)
        return context.fail("nothing was written; --skip-unfit leaves these keys out",
                            exit_invalid);

    const auto overlap = take_out_present(context, plan.keys);
    if (!overlap) return context.fail(overlap.error());
    if (!overlap->different.empty() && !options.overwrites) {
        say_some(context, overlap->different);
        return context.fail("nothing was written; --overwrite replaces these keys", exit_conflict);
    }
    for (const auto& [name, key] : plan.keys) {
        if (key.clears_flags && !consul)
            return context.fail(
                "nothing was written; to clear the flags of " + name + " takes --consul-endpoint",
                exit_invalid);
    }
    if (const auto failure = options.is_dry ? std::nullopt : writer.write(plan.keys)) {
        context.say("copied " + std::to_string(writer.written()) + " of " +
                    std::to_string(plan.keys.size()) +
                    " keys; once the cause is gone, the same command goes on from there");
        return context.fail(*failure);
    }
    print_imported(context, plan, *overlap, options.is_dry);
    return exit_success;
}

void add_import_of(CLI::App& group, Action& action, const char* service, const char* help,
                   const char* source, const char* source_help) {
    auto options = std::make_shared<ImportOptions>(ImportOptions{.service = service});
    auto* command = group.add_subcommand(service, help);
    command->add_option(source, options->source, source_help)->required();
    add_name(*command, "--from", options->from,
             "Only this key and the keys below it, with that part of their names taken off");
    add_name(*command, "--to", options->to, "Put the keys below this name");
    add_name(*command, "--consul-endpoint", options->consul_endpoint,
             "The --consul-listen of a member, for keys with flags or with an empty segment")
        ->type_name("URL");
    command->add_flag("--overwrite", options->overwrites, "Replace keys that have another value");
    command->add_flag("--skip-unfit", options->skips_unfit,
                      "Leave out the keys that cannot be copied");
    command->add_flag("--with-ephemeral", options->copies_ephemeral,
                      "Copy the keys of sessions and leases, too, as ordinary keys");
    command->add_flag("--dry-run", options->is_dry, "Show what would be copied, and write nothing");
    add_note_options(*command, options->note);
    command->callback([&action, options] {
        action = [options](Context& context) { return import_keys(context, *options); };
    });
}

}  // namespace

void add_import_commands(CLI::App& app, Action& action) {
    auto* group = app.add_subcommand("import", "Copy keys from Consul, etcd or ZooKeeper");
    group->require_subcommand(1);
    add_import_of(*group, action, "consul", "Copy the keys of an export of Consul", "FILE",
                  "What consul kv export prints; '-' for standard input");
    add_import_of(*group, action, "etcd", "Copy the keys of an export of etcd", "FILE",
                  "What etcdctl get --prefix '' -w json prints; '-' for standard input");
    add_import_of(*group, action, "zookeeper", "Copy the znodes of a running ZooKeeper", "ADDRESS",
                  "HOST:PORT of one of its servers");
}

}  // namespace gavel::cli
