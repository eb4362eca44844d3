#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/tree_folder.h"
#include "cli/context.h"
#include "cli/deliver/switched_folder.h"
#include "cli/deliver/template.h"
#include "cli/process/child.h"
#include "cli/process/signals.h"
#include "cli/tree/tree.h"

namespace gavel::cli {

struct ExportOptions {
    std::string prefix{};
    std::string folder{};
    std::optional<std::string> revision{};
    bool watch = false;
    bool once = false;
    bool with_ephemeral = false;
    std::vector<std::string> required{};
    std::vector<std::string> templates{};
    mode_t file_mode = private_file_mode;
    std::string check{};
    std::optional<std::chrono::milliseconds> timeout{};
};

// Consul's tools write an empty key that ends in a slash for each folder. It is not delivered.
inline bool is_folder_marker(const std::string& name, const TreeValue& value) {
    return (name.empty() || name.ends_with('/')) && value.bytes.empty();
}

// Holds the steps that all forms of `gavel export` share. Each throws CommandFailure. Used on the
// main thread, which must have a SignalQueue while it writes files or runs a command.
class Exporter {
public:
    static constexpr std::chrono::seconds default_timeout{30};

    // Reads and validates the templates.
    Exporter(const Context& context, const ExportOptions& options);

    // These two render the templates, write the files, run the check, publish the files, and print
    // the result. deliver() returns whether the files have changed.
    void copy(const Tree& tree, NewFolder& folder, const SignalQueue& signals) const;
    bool deliver(const Tree& tree, SwitchedFolder& folder, const SignalQueue& signals) const;

    // Runs the command of --exec, if there is one.
    void reload(const std::filesystem::path& folder, std::uint64_t revision,
                const SignalQueue& signals) const;
    void remove_retired(SwitchedFolder& folder) const;

private:
    // The result refers to `tree` and to `rendered`.
    FolderFiles files_of(const Tree& tree, std::vector<std::string>& rendered) const;
    void check(const std::filesystem::path& folder, std::uint64_t revision,
               const SignalQueue& signals) const;
    void run(const std::string& role, ChildOptions command, const std::filesystem::path& folder,
             std::uint64_t revision, const SignalQueue& signals) const;
    void print(const Tree& tree, const std::filesystem::path& folder, std::size_t files,
               std::optional<std::size_t> written) const;

    const Context& context_;
    const ExportOptions& options_;
    std::vector<Template> templates_{};
};

// Runs `gavel export --watch` until a signal ends it, and returns the exit code.
int watch_and_export(const Context& context, const ExportOptions& options);

}  // namespace gavel::cli
