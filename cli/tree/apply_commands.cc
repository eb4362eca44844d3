#include <algorithm>
#include <ranges>
#include <utility>

#include "base/value_syntax.h"
#include "cli/arguments/point_option.h"
#include "cli/client/points.h"
#include "cli/commands.h"
#include "cli/commands/key_calls.h"
#include "cli/common/content_type.h"
#include "cli/runner.h"
#include "cli/tree/deployment.h"
#include "cli/tree/folder.h"

namespace gavel::cli {
namespace {

struct ApplyOptions {
    std::string folder{};
    FolderRules rules{};
    DeployOptions deploy{};
};

// The folder says nothing about a key whose file would be skipped, so pruning must leave that key.
// The request therefore names it, with its current value. Returns these keys.
std::vector<std::string> keep_skipped_keys(const Context& context, const ApplyOptions& options,
                                           Deployment& deployment) {
    const std::string& prefix = options.deploy.prefix;
    const auto is_kept = [&](const std::string& name) {
        return !deployment.tree.values.contains(name) && options.rules.skips(name) &&
               !is_consul_only_name(name);
    };
    const Tree names = read_tree(context, prefix, std::nullopt, {.with_values = false});
    if (std::ranges::none_of(names.values | std::views::keys, is_kept)) return {};

    Tree current = read_tree(context, prefix, std::nullopt);
    std::vector<std::string> kept;
    for (auto& [name, value] : current.values) {
        if (!is_kept(name)) continue;
        kept.push_back(prefix + name);
        deployment.tree.values.emplace(name, std::move(value));
    }
    deployment.target_read_at = current.revision;
    return kept;
}

// Another program may write a kept key between the read and the apply, which then starts again.
int deploy_and_prune(const Context& context, const ApplyOptions& options, const Deployment& files) {
    constexpr int attempts_max = 10;
    for (int attempt = 1;; ++attempt) {
        Deployment deployment = files;
        const auto kept = keep_skipped_keys(context, options, deployment);
        if (attempt == 1) report_names(context, "not pruned, because such files are skipped", kept);
        try {
            return deploy(context, deployment, options.deploy);
        } catch (const DeploymentFailure& failure) {
            const bool is_own_condition =
                failure.code == "precondition-failed" && !options.deploy.if_as_at;
            if (!is_own_condition || attempt == attempts_max) throw;
        }
    }
}

int apply_folder(const Context& context, const ApplyOptions& options) {
    require_tree_name(options.deploy.prefix);
    Folder folder = read_folder(options.folder, options.deploy.prefix, options.rules);
    report_names(context, "skipped", folder.skipped);
    if (folder.tree.values.empty()) {
        CommandFailure failure("'" + options.folder + "' has no files to apply", exit_invalid);
        if (options.deploy.prunes) failure.advice = {"to delete a whole tree, use gavel rm -r"};
        throw failure;
    }
    const Deployment deployment{.tree = std::move(folder.tree),
                                .skipped = std::move(folder.skipped)};
    if (options.deploy.prunes) return deploy_and_prune(context, options, deployment);
    return deploy(context, deployment, options.deploy);
}

struct CopyOptions {
    std::string source{};
    std::optional<std::string> revision{};
    DeployOptions deploy{};
};

// Lets the cluster choose the type of JSON that is stored as text, as it does for a file without an
// extension. Returns whether there is such a value.
bool omit_text_type_of_json(Tree& tree) {
    bool has_omitted = false;
    for (auto& [name, value] : tree.values) {
        if (value.content_type != "text/plain; charset=utf-8" ||
            syntax_of_name(name) != ValueSyntax::none || !json_complaint(value.bytes).empty())
            continue;
        value.content_type.clear();
        has_omitted = true;
    }
    return has_omitted;
}

int copy_tree(const Context& context, const CopyOptions& options) {
    const std::string& source = options.source;
    const std::string& target = options.deploy.prefix;
    require_tree_name(source);
    require_tree_name(target);
    if (source == target)
        throw UsageError{"both trees are '" + source + "'; to restore a tree, use gavel rollback"};
    if (source.starts_with(target) || target.starts_with(source))
        throw UsageError{"'" + source + "' and '" + target + "' overlap; choose separate trees"};

    const auto revision = resolve_point_if_given(context, options.revision, source, true);
    Deployment deployment{
        .tree = read_tree(context, source, revision, {.with_held = true, .must_fit_apply = true})};
    // Consul's tools store a folder as an empty key, which only the Consul API can write.
    std::erase_if(deployment.tree.values, [&](const auto& entry) {
        const std::string key = source + entry.first;
        const bool is_folder = key.ends_with('/') && entry.second.bytes.empty();
        if (is_folder) deployment.skipped.push_back(key);
        return is_folder;
    });
    report_names(context, "skipped", deployment.skipped);
    if (deployment.tree.values.empty()) fail_without_keys(source);
    try {
        return deploy(context, deployment, options.deploy);
    } catch (const DeploymentFailure& failure) {
        // No schema accepts a value that is stated to be text.
        if (failure.code != "schema-violation" || !omit_text_type_of_json(deployment.tree)) throw;
    }
    return deploy(context, deployment, options.deploy);
}

void add_apply(Command& app) {
    auto& command = app.add_command(
        "apply", "Write a folder to a tree of keys, at one revision",
        {.group = HelpGroup::keys,
         .examples = "gavel apply config/prod prod/ --prune --reason 'release 42'\n"
                     "gavel apply config/prod prod/ --prune --dry-run --exit-code",
         .footer = "One file is one key, byte for byte. Only the differences are written."});
    auto& options = command.runs(apply_folder);
    command.add_argument("DIR", options.folder, "Folder to read");
    command.add_argument("PREFIX/", options.deploy.prefix, "Tree to write, such as prod/");
    add_deploy_options(command, options.deploy);
    add_folder_options(command, options.rules);
}

void add_copy(Command& app) {
    auto& command =
        app.add_command("cp", "Copy a tree of keys to another prefix, at one revision",
                        {.group = HelpGroup::keys,
                         .examples = "gavel cp staging/ prod/ --prune --dry-run\n"
                                     "gavel cp staging/ prod/ --prune --revision tested"});
    auto& options = command.runs(copy_tree);
    command.add_argument("FROM/", options.source, "Tree to read");
    command.add_argument("TO/", options.deploy.prefix, "Tree to write");
    add_point(command, "--revision", options.revision,
              "Copy the source as it was at this revision, time or tag");
    add_deploy_options(command, options.deploy);
}

}  // namespace

void add_apply_commands(Command& app) {
    add_apply(app);
    add_copy(app);
}

}  // namespace gavel::cli
