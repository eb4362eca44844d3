#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "base/hex.h"
#include "base/point.h"
#include "base/text_format.h"
#include "cli/arguments/author.h"
#include "cli/arguments/point_option.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/output/render.h"
#include "cli/runner.h"
#include "cli/tree/tree.h"

namespace gavel::cli {
namespace {

struct TagOptions {
    std::string name{};
    std::string prefix{};
    std::optional<std::string> point{};
    bool replaces = false;
    Note note{};
};

std::string tag_target(const TagOptions& options) {
    if (!is_tag_name(options.name)) {
        throw UsageError{"'" + printable(options.name) +
                         "' is not a tag name, which has a letter and then at most 62 letters, "
                         "digits, '.', '_' or '-'"};
    }
    require_tree_name(options.prefix);
    return "/v1/tags/" + options.name + "?prefix=" + percent_encode(options.prefix);
}

void set_tag(const Context& context, const TagOptions& options) {
    const std::string target = tag_target(options);
    nlohmann::json body = nlohmann::json::object();
    if (options.point)
        body["revision"] = resolve_point(context, *options.point, options.prefix, true);
    if (options.replaces) body["replace"] = true;
    Call call = write_call("PUT", target, body.dump());
    add_note(call, context, options.note);
    const auto tag = call_json(context.client(), call);
    if (!tag) {
        const bool exists = tag.error().code == "tag-exists";
        throw CommandFailure(tag.error(), {exists ? "to move the tag, add --replace" : ""});
    }
    print_result(context, *tag, text_of(*tag, "revision"),
                 "tagged " + printable(options.prefix) + " as " + options.name + ", " +
                     count_text(number_in(*tag, "keys"), "key") + ": revision " +
                     text_of(*tag, "revision"));
}

void list_tags(const Context& context, const std::string& prefix) {
    const auto response = request(context, {.target = "/v1/tags?prefix=" + percent_encode(prefix)});
    const auto size = [](JsonView tag) { return size_text(tag["bytes"].number()); };
    print_list(context, array_in(response, "tags"),
               {column("NAME", "name"), column("PREFIX", "prefix"), column("REVISION", "revision"),
                column("KEYS", "keys"), Column{"SIZE", size}, column("SET", "time"),
                optional_column("IDENTITY", "identity"), column("AUTHOR", "author"),
                optional_column("REASON", "reason")},
               "name");
}

void remove_tag(const Context& context, const TagOptions& options) {
    print_change(context, request(context, write_call("DELETE", tag_target(options))),
                 "removed the tag " + options.name + " of " + printable(options.prefix));
}

void add_tag_arguments(Command& command, TagOptions& options) {
    command.add_argument("NAME", options.name, "Name of the tag, which starts with a letter");
    command.add_argument("TREE/", options.prefix, "Tree that the tag belongs to, such as prod/");
}

}  // namespace

void add_tag_commands(Command& app) {
    auto& group = app.add_command(
        "tag", "Name a state of a tree, and keep its values",
        {.group = HelpGroup::keys,
         .examples = "gavel tag set release-7 prod/\n"
                     "gavel rollback prod/ --to release-7",
         .footer = "A tag is accepted wherever a revision of the past is. Its values outlive the\n"
                   "history, and count against the quotas of the tree."});

    auto& set = group.add_command("set", "Create or move a tag");
    auto& setting = set.runs(set_tag);
    add_tag_arguments(set, setting);
    add_point(set, "--revision", setting.point, "Revision, time or tag to name (default: now)");
    set.add_flag("--replace", setting.replaces, "Move the tag if it exists");
    add_note_options(set, setting.note);

    auto& ls = group.add_command("ls", "List the tags, newest revision first");
    ls.add_option("PREFIX", ls.runs(list_tags),
                  "List only the tags of trees that overlap this prefix");

    auto& rm = group.add_command("rm", "Remove a tag, and release its values");
    add_tag_arguments(rm, rm.runs(remove_tag));
}

}  // namespace gavel::cli
