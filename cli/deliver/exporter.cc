#include "cli/deliver/exporter.h"

#include <format>
#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>

#include "cli/common/boot_clock.h"
#include "cli/common/duration.h"
#include "cli/common/text.h"
#include "cli/lock/supervisor.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

// A command that has used up its time gets SIGTERM, and SIGKILL this much later.
constexpr std::chrono::seconds export_kill_delay{2};

}  // namespace

Exporter::Exporter(const Context& context, const ExportOptions& options)
    : context_(context), options_(options) {
    for (const std::string& file : options.templates) templates_.emplace_back(file);
}

FolderFiles Exporter::files_of(const Tree& tree, std::vector<std::string>& rendered) const {
    const std::string& prefix = options_.prefix;
    FolderFiles keys;
    for (const auto& [name, value] : tree.values) {
        if (!is_folder_marker(name, value)) keys.emplace_hint(keys.end(), name, value.bytes);
    }
    if (keys.empty()) throw CommandFailure("no keys start with '" + prefix + "'", exit_not_found);
    for (const std::string& name : options_.required) {
        if (!keys.contains(name))
            throw CommandFailure(
                std::format("the required key '{}{}' does not exist", prefix, name),
                exit_not_found);
    }
    for (const Template& each : templates_) rendered.push_back(each.render(keys, prefix));
    for (std::size_t at = 0; at < templates_.size(); ++at) {
        const std::string name = templates_[at].output_name();
        if (!keys.emplace(name, rendered[at]).second)
            throw CommandFailure("a key or another template has the name '" + name + "'; rename " +
                                 options_.templates[at]);
    }
    fail_if(validate_file_names(keys, prefix));
    return keys;
}

void Exporter::copy(const Tree& tree, NewFolder& folder, const SignalQueue& signals) const {
    std::vector<std::string> rendered;
    const FolderFiles files = files_of(tree, rendered);
    fail_if(folder.write(files, options_.prefix));
    check(folder.staging_path(), tree.revision, signals);
    fail_if(folder.publish());
    print(tree, options_.folder, files.size(), files.size());
}

bool Exporter::deliver(const Tree& tree, SwitchedFolder& folder, const SignalQueue& signals) const {
    std::vector<std::string> rendered;
    const FolderFiles files = files_of(tree, rendered);
    const auto written = folder.switch_to(
        files, tree.revision,
        [&](const std::filesystem::path& staged) { check(staged, tree.revision, signals); });
    // The exit code of --once vouches for the files, and the check may be new.
    if (!written && options_.once) check(folder.link(), tree.revision, signals);
    print(tree, std::filesystem::path(options_.folder) / folder.link().filename(), files.size(),
          written);
    return written.has_value();
}

void Exporter::check(const std::filesystem::path& folder, std::uint64_t revision,
                     const SignalQueue& signals) const {
    if (options_.check.empty()) return;
    run("check", {.command = {"/bin/sh", "-c", options_.check}, .working_directory = folder},
        folder, revision, signals);
}

void Exporter::reload(const std::filesystem::path& folder, std::uint64_t revision,
                      const SignalQueue& signals) const {
    if (context_.command.empty()) return;
    run("reload", {.command = context_.command}, folder, revision, signals);
}

void Exporter::run(const std::string& role, ChildOptions command,
                   const std::filesystem::path& folder, std::uint64_t revision,
                   const SignalQueue& signals) const {
    command.environment = {{"GAVEL_DIR", std::filesystem::absolute(folder).string()},
                           {"GAVEL_REVISION", std::to_string(revision)},
                           {"NOTIFY_SOCKET", std::nullopt}};
    command.signal_mask = signals.mask_before();
    command.signal_when_parent_dies = SIGTERM;
    command.input = "";
    SignalQueue all{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGCHLD, SIGCONT, SIGTTOU};
    Child child = require(Child::start(command));
    const auto timeout = options_.timeout.value_or(default_timeout);
    int signalled = 0;
    const auto code = wait_until(child, all, signalled, BootClock::now() + timeout);
    if (!code) {
        child.signal(SIGTERM);
        wait_until(child, all, signalled, BootClock::now() + export_kill_delay);
        child.signal(SIGKILL);
        child.wait();
    }
    child.take_terminal_back();
    if (signalled != 0) throw exit_with(exit_by_signal(signalled));
    if (!code)
        throw exit_with(exit_timed_out, "the " + role + " was stopped after " +
                                            format_duration(timeout) + " (see --timeout)");
    if (*code != 0)
        throw CommandFailure("the " + role + " failed with exit code " + std::to_string(*code));
}

void Exporter::remove_retired(SwitchedFolder& folder) const {
    for (const auto& kept : folder.remove_retired())
        context_.say(kept.string() + " has files that gavel did not write; remove it yourself");
}

void Exporter::print(const Tree& tree, const std::filesystem::path& folder, std::size_t files,
                     std::optional<std::size_t> written) const {
    const std::string revision = std::to_string(tree.revision);
    const std::string change = !written          ? ", unchanged"
                               : written < files ? ", " + std::to_string(*written) + " written"
                                                 : "";
    print_result(context_,
                 {{"prefix", options_.prefix},
                  {"folder", folder.string()},
                  {"revision", tree.revision},
                  {"files", files},
                  {"written", written.value_or(0)},
                  {"changed", written.has_value()}},
                 revision,
                 "exported " + options_.prefix + " to " + folder.string() + ", " +
                     count_text(files, "file") + change + ": revision " + revision);
    context_.out.flush();
}

}  // namespace gavel::cli
