#include <filesystem>
#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "base/utf8.h"
#include "base/value_syntax.h"
#include "cli/client/points.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/output/render.h"
#include "cli/output/text_diff.h"
#include "cli/runner.h"
#include "cli/tree/diff.h"

namespace gavel::cli {
namespace {

struct DiffSide {
    std::string name{};  // This is a prefix or a folder, with its slash.
    Tree tree{};         // A folder has revision 0.

    std::string heading(const std::string& relative) const {
        if (!tree.values.contains(relative))
            return tree.revision != 0 ? "(no such key)" : "(no such file)";
        return printable(name + relative) +
               (tree.revision != 0 ? " at revision " + std::to_string(tree.revision) : "");
    }
};

struct DiffSides {
    DiffSide from{};
    DiffSide to{};
};

struct ValueChange {
    const std::string* name;
    const TreeValue* from;  // This is null for a created key.
    const TreeValue* to;    // This is null for a deleted key.

    const char* kind() const {
        if (from == nullptr) return "created";
        return to == nullptr ? "deleted" : "changed";
    }
};

// A file without a known extension has no content type.
bool differ_in_type(const TreeValue* from, const TreeValue* to) {
    return from != nullptr && to != nullptr && !to->content_type.empty() &&
           from->content_type != to->content_type;
}

std::vector<ValueChange> changes_between(const Tree& from, const Tree& to) {
    std::vector<ValueChange> changes;
    auto left = from.values.begin();
    auto right = to.values.begin();
    while (left != from.values.end() || right != to.values.end()) {
        const bool has_left =
            right == to.values.end() || (left != from.values.end() && left->first <= right->first);
        const bool has_right =
            !has_left || (right != to.values.end() && left->first == right->first);
        const ValueChange change{.name = has_left ? &left->first : &right->first,
                                 .from = has_left ? &(left++)->second : nullptr,
                                 .to = has_right ? &(right++)->second : nullptr};
        if (!has_left || !has_right || change.from->bytes != change.to->bytes ||
            differ_in_type(change.from, change.to))
            changes.push_back(change);
    }
    return changes;
}

void print_tree_changes(const Context& context, const DiffSides& sides,
                        const std::vector<ValueChange>& changes) {
    const auto& [from, to] = sides;
    if (context.prints_json()) {
        nlohmann::json document = {{"from_revision", from.tree.revision},
                                   {"changes", nlohmann::json::array()}};
        if (to.tree.revision != 0) document["to_revision"] = to.tree.revision;
        for (const ValueChange& change : changes) {
            document["changes"].push_back({{"key", from.name + *change.name},
                                           {"kind", change.kind()},
                                           {"diff", describe_difference(change.from, change.to)}});
        }
        return print_json(context, document);
    }
    if (changes.empty()) return context.say("no difference");
    for (const ValueChange& change : changes) {
        if (context.format == Format::value) {
            context.out << from.name << *change.name << '\n';
            continue;
        }
        context.out << "--- " << from.heading(*change.name) << "\n+++ " << to.heading(*change.name)
                    << '\n'
                    << describe_difference(change.from, change.to);
    }
}

DiffSide read_side(const Context& context, const std::string& prefix,
                   const std::optional<std::string>& point) {
    return {prefix,
            read_tree(context, prefix, resolve_point_if_given(context, point, prefix, true))};
}

DiffSides read_last_change(const Context& context, const std::string& prefix) {
    const auto log =
        request(context, {.target = "/v1/log?limit=1&prefix=" + percent_encode(prefix)});
    const auto revisions = array_in(log, "revisions");
    if (revisions.empty()) {
        throw CommandFailure("key-not-found: the history has no change under '" + prefix + "'",
                             exit_not_found);
    }
    const std::uint64_t last = number_in(revisions[0], "revision");
    return {{prefix, read_tree(context, prefix, last - 1)},
            {prefix, read_tree(context, prefix, last)}};
}

DiffSides read_two_points(const Context& context, const DiffOptions& options) {
    DiffSides sides{read_side(context, options.name, options.from),
                    read_side(context, options.name, options.to)};
    if (sides.from.tree.values.empty() && sides.to.tree.values.empty())
        fail_without_keys(options.name);
    return sides;
}

DiffSides read_tree_and_folder(const Context& context, const DiffOptions& options) {
    if (options.to) throw UsageError{"--to cannot be combined with a folder"};
    Folder folder = read_folder(options.other, options.name, options.rules);
    report_names(context, "skipped", folder.skipped);
    // An apply takes the content type from the extension, so another type is drift, too.
    for (auto& [name, value] : folder.tree.values) {
        if (!value.content_type.empty()) continue;
        const ValueSyntax syntax = syntax_of_name(name);
        if (syntax != ValueSyntax::json || !value.bytes.starts_with(utf8_byte_order_mark))
            value.content_type = type_of_syntax(syntax);
    }
    DiffSides sides{
        read_side(context, options.name, options.from),
        {options.other + (options.other.ends_with('/') ? "" : "/"), std::move(folder.tree)}};
    // These keys are no drift, because `apply --prune` leaves them.
    std::erase_if(sides.from.tree.values, [&](const auto& entry) {
        return !sides.to.tree.values.contains(entry.first) && options.rules.skips(entry.first);
    });
    if (sides.from.tree.values.empty() && sides.to.tree.values.empty())
        fail_without_keys(options.name);
    return sides;
}

DiffSides read_two_trees(const Context& context, const DiffOptions& options) {
    DiffSide from = read_side(context, options.name, options.from);
    const bool is_now = !options.from && !options.to;
    DiffSide to =
        read_side(context, options.other, is_now ? std::to_string(from.tree.revision) : options.to);
    if (from.tree.values.empty()) fail_without_keys(options.name);
    if (to.tree.values.empty()) fail_without_keys(options.other);
    return {std::move(from), std::move(to)};
}

// A shell completes a folder with a slash, which also makes it the name of a tree.
bool is_folder_meant(const Context& context, const DiffOptions& options) {
    const std::string& other = options.other;
    if (!other.ends_with('/') || other.starts_with('/') || other.starts_with("./") ||
        other.starts_with("../"))
        return true;
    std::error_code error;
    if (options.to || !std::filesystem::is_directory(other, error)) return false;
    if (other == options.name) return true;
    const auto page = context.client().call(
        {.target = "/v1/config?keys_only=true&limit=1&prefix=" + percent_encode(other)});
    if (!page && page.error().code != "forbidden") throw CommandFailure(page.error());
    if (!page || array_in(parse_json(page->body), "items").empty()) return true;
    context.say("comparing with the tree '" + other + "'; for the folder, write './" + other + "'",
                Tone::warning);
    return false;
}

DiffSides read_sides(const Context& context, const DiffOptions& options) {
    if (options.other.empty()) {
        return options.from ? read_two_points(context, options)
                            : read_last_change(context, options.name);
    }
    if (is_folder_meant(context, options)) return read_tree_and_folder(context, options);
    if (options.other == options.name && !options.from && !options.to)
        throw UsageError{"both trees are '" + options.name + "', and no folder has that name"};
    return read_two_trees(context, options);
}

}  // namespace

std::string describe_difference(const TreeValue* from, const TreeValue* to) {
    const auto bytes_of = [](const TreeValue* value) {
        return value != nullptr ? std::string_view(value->bytes) : std::string_view();
    };
    const auto is_text = [](std::string_view bytes) {
        return valid_utf8(bytes) && !bytes.contains('\0');
    };
    const std::string_view before = bytes_of(from);
    const std::string_view after = bytes_of(to);
    std::string text;
    if (differ_in_type(from, to))
        text = "the content type changes from " + from->content_type + " to " + to->content_type +
               '\n';
    if (before == after) return text.empty() ? "the value is empty\n" : text;
    if (is_text(before) && is_text(after)) return text + text_diff(before, after);
    return text + "binary values differ: " + count_text(before.size(), "byte") + " and " +
           count_text(after.size(), "byte") + '\n';
}

bool diff_trees(const Context& context, const DiffOptions& options) {
    const DiffSides sides = read_sides(context, options);
    const auto changes = changes_between(sides.from.tree, sides.to.tree);
    print_tree_changes(context, sides, changes);
    return !changes.empty();
}

}  // namespace gavel::cli
