#include <CLI/CLI.hpp>
#include <charconv>
#include <string>

#include "cli/client/points.h"
#include "cli/commands.h"
#include "cli/deliver/exporter.h"

namespace gavel::cli {

namespace {

Tree read_exported_tree(const Context& context, const ExportOptions& options) {
    const auto revision = resolve_point_if_given(context, options.revision, options.prefix, true);
    return read_tree(context, options.prefix, revision,
                     {.with_ephemeral = options.with_ephemeral, .with_held = true});
}

// A signal waits until the files are complete or removed, and then decides the exit code.
int exit_code_after(SignalQueue& signals) {
    const auto signal = signals.take();
    return signal ? exit_by_signal(*signal) : exit_success;
}

int export_copy(const Context& context, const ExportOptions& options) {
    const Exporter exporter(context, options);
    if (const auto error = NewFolder(options.folder).validate_path()) {
        CommandFailure failure(error->text);
        failure.advice = {"to update a folder again and again, use --once or --watch"};
        throw failure;
    }
    const Tree tree = read_exported_tree(context, options);
    SignalQueue signals{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    NewFolder folder(options.folder, options.file_mode);
    exporter.copy(tree, folder, signals);
    exporter.reload(options.folder, tree.revision, signals);
    return exit_code_after(signals);
}

int export_once(const Context& context, const ExportOptions& options) {
    const Exporter exporter(context, options);
    // The lock comes first, so that a slow run cannot replace the newer files of another one.
    SwitchedFolder folder(options.folder, options.prefix, options.file_mode);
    const Tree tree = read_exported_tree(context, options);
    SignalQueue signals{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    exporter.remove_retired(folder);
    exporter.deliver(tree, folder, signals);
    // The previous run may have failed at this step, so it does not depend on a change.
    exporter.reload(folder.link(), tree.revision, signals);
    return exit_code_after(signals);
}

int run_export(const Context& context, const ExportOptions& options) {
    require_tree_name(options.prefix);
    if (options.watch) return watch_and_export(context, options);
    return options.once ? export_once(context, options) : export_copy(context, options);
}

mode_t parse_file_mode(const std::string& text) {
    mode_t mode = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), mode, 8);
    if (error != std::errc{} || end != text.data() + text.size() || mode > 0777 || mode < 0400)
        throw CLI::ValidationError("--mode", "must be an octal mode from 0400 to 0777");
    return mode;
}

}  // namespace

void add_export_command(Command& app) {
    auto& command = app.add_command(
        "export", "Write a tree of keys to a folder, once or continuously",
        {.group = HelpGroup::keys,
         .child_mark = "--exec",
         .reports_omissions = false,
         .examples = "gavel export prod/ ./prod\n"
                     "gavel export prod/web/ /var/lib/web --watch --exec systemctl reload web\n"
                     "gavel export prod/lb/ out --template nginx.conf.mustache",
         .footer =
             "By default, DIR must be new or empty, and receives one plain file for each key.\n"
             "With --watch or --once, the files are in DIR/current, a symbolic link that is\n"
             "switched atomically. The command after --exec runs after each switch, and at the\n"
             "start. It and the check receive these variables:\n"
             "  GAVEL_DIR       Folder that contains the files\n"
             "  GAVEL_REVISION  Revision of the files",
         .manual = "With --watch, the last good files stay through a failed check, an empty tree "
                   "or an outage, and a failed check or reload is repeated. Under systemd, use "
                   "Type=notify or the unit gavel-export@.service."});
    auto& options = command.runs(run_export);
    command.add_argument("PREFIX", options.prefix, "Tree to export; must end in a slash");
    command.add_argument("DIR", options.folder, "Folder to write to");
    auto* watch = command.add_flag("--watch", options.watch, "Keep DIR/current up to date");
    command.add_flag("--once", options.once, "Update DIR/current once, and exit")->excludes(watch);
    command
        .add_option("--revision", options.revision,
                    "Export the tree as of this revision, time or tag")
        ->type_name("POINT")
        ->excludes(watch);
    command.add_flag("--ephemeral", options.with_ephemeral,
                     "Include ephemeral keys and keys with a TTL");
    command
        .add_list("--require", options.required,
                  "Refuse a tree that lacks this key, given relative to PREFIX; repeatable")
        ->type_name("NAME");
    command
        .add_list("--template", options.templates,
                  "Also write this Mustache template, named without '.mustache'; repeatable")
        ->type_name("FILE");
    command
        .add_option_function<std::string>(
            "--mode",
            [&options](const std::string& text) { options.file_mode = parse_file_mode(text); },
            "Permissions of the files, in octal (default: 0600)")
        ->type_name("MODE");
    command
        .add_name("--check", options.check,
                  "Run this among the new files, and publish them only if it succeeds")
        ->type_name("SHELL-COMMAND");
    command.add_duration("--timeout", options.timeout,
                         "Time limit of the check, and of the command (default: 30s)",
                         Command::Duration{1});
}

}  // namespace gavel::cli
