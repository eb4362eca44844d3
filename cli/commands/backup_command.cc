#include <signal.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>
#include <thread>

#include "base/framed_file.h"
#include "base/hex.h"
#include "cli/arguments/help.h"
#include "cli/arguments/options.h"
#include "cli/client/client.h"
#include "cli/commands.h"
#include "cli/commands/backup_directory.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/files/atomic_file.h"
#include "cli/output/render.h"
#include "cli/process/signals.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

// The member writes its state first; then a piece comes each time one was taken.
constexpr milliseconds silence_limit{30'000};

struct BackupOptions {
    std::string file{};
    bool stale = false;
    std::optional<std::uint64_t> keep{};  // With it `file` is a folder.
    std::optional<milliseconds> every{};
};

class BackupRun {
public:
    BackupRun(const Context& context, const BackupOptions& options)
        : context_(context), options_(options) {
        // So that a signal leaves no half of a file behind. Standard output may be read by somebody
        // who has stopped reading: there a signal ends us as it ends anybody.
        if (!to_output()) signals_.emplace({SIGINT, SIGTERM, SIGHUP, SIGQUIT});
        client_.emplace(context.endpoints, signals_ ? signals_->fd() : -1);
    }

    int run() {
        if (to_output()) {
            if (context_.out_is_terminal) {
                context_.say(
                    "cannot write a backup to a terminal; name a file or redirect standard output");
                return exit_usage;
            }
        } else {
            auto file = AtomicFile::make(options_.file);
            if (!file) return complain(file.error());
            file_.emplace(std::move(*file));
        }
        const auto patient_until = std::chrono::steady_clock::now() + Call{}.patience;
        std::optional<std::size_t> busy_at;  // The last try that a member had no room for.
        std::string told;
        for (std::size_t tries = 1;; ++tries) {
            const auto answer = fetch();
            if (const auto signal = signals_ ? signals_->take() : std::nullopt) {
                return exit_by_signal(*signal);
            }
            if (complaint_) return complain(*complaint_);
            if (answer && frames_.complete()) return finish();
            const std::string why = answer ? "the backup is incomplete: the download ended early"
                                           : describe(answer.error());
            const bool again = !answer && !answer.error().retryable ? false : may_begin_anew();
            const int distinct = answer ? exit_unavailable : distinct_exit_code(answer.error());
            if (!again) return context_.fail(why, distinct);
            // A closed port says less than a member that has no leader.
            if (told.empty() || answer || answer.error().status != 0) told = why;
            if (!answer && answer.error().code == "overloaded") busy_at = tries;
            if (tries < context_.endpoints.size()) {
                context_.say(why + "; retrying at the next endpoint");
            } else {
                const bool is_busy = busy_at && tries < *busy_at + context_.endpoints.size();
                if (!is_busy || std::chrono::steady_clock::now() >= patient_until)
                    return context_.fail(told, distinct);
                client_->pause(milliseconds(250));
            }
            if (answer) client_->use_next_endpoint();
            if (file_) {
                if (const auto complaint = file_->clear()) return complain(*complaint);
            }
            frames_ = {};
            bytes_ = 0;
        }
    }

private:
    bool to_output() const { return options_.file == "-"; }
    // What went to standard output cannot be taken back.
    bool may_begin_anew() const { return file_ || bytes_ == 0; }

    Result<HttpResponse, Failure> fetch() {
        return client_->stream(
            {.target = options_.stale ? "/v1/backup?consistency=stale" : "/v1/backup",
             .attempt_limit = silence_limit},
            [this](std::string_view piece) { return take(piece); });
    }

    bool take(std::string_view piece) {
        const bool good = frames_.feed(
            piece, [this](char kind, std::string_view content) { return note(kind, content); });
        if (!good) {
            complaint_ = Complaint{"the backup is invalid: " + frames_.complaint()};
            return false;
        }
        bytes_ += piece.size();
        if (file_) {
            complaint_ = file_->write(piece);
        } else if (!context_.out.write(piece.data(), static_cast<std::streamsize>(piece.size()))) {
            complaint_ = Complaint{"cannot write to standard output"};
        }
        return !complaint_;
    }

    // What it is of, in its own words. The state itself is looked at when it is restored.
    bool note(char kind, std::string_view content) {
        while (kind == Frame::header && !content.empty()) {
            const auto line = content.substr(0, content.find('\n'));
            content.remove_prefix(std::min(line.size() + 1, content.size()));
            const auto equals = std::min(line.find('='), line.size());
            const std::string value(line.substr(std::min(equals + 1, line.size())));
            if (line.substr(0, equals) == "revision") revision_ = value;
            if (line.substr(0, equals) == "cluster_id") cluster_ = value;
        }
        return kind == Frame::header || kind == Frame::rows || kind == Frame::globals;
    }

    int finish() {
        if (to_output()) {
            context_.out.flush();
            if (!context_.out) return complain({"cannot write to standard output"});
        } else if (const auto complaint = file_->finish()) {
            return complain(*complaint);
        }
        const std::string digest = hex(frames_.digest());
        const std::string told = "revision " + revision_ + " of cluster " + cluster_ + ", " +
                                 std::to_string(bytes_) + " bytes, digest " + digest;
        if (to_output()) {
            context_.say(told);
        } else if (context_.format == Format::table) {
            context_.out << printable(options_.file + ": " + told) << '\n';
        } else if (context_.format == Format::value) {
            context_.out << printable(revision_) << '\n';
        } else {
            print_json(context_, {{"file", options_.file},
                                  {"cluster_id", cluster_},
                                  {"revision", revision_},
                                  {"bytes", bytes_},
                                  {"digest", digest}});
        }
        return exit_success;
    }

    int complain(const Complaint& complaint) const { return context_.fail(complaint.text); }

    const Context& context_;
    const BackupOptions& options_;
    std::optional<SignalQueue> signals_{};
    std::optional<Client> client_{};
    std::optional<AtomicFile> file_{};
    FrameReader frames_{};
    std::optional<Complaint> complaint_{};
    std::uint64_t bytes_ = 0;
    std::string revision_{};
    std::string cluster_{};
};

std::chrono::sys_seconds this_second() {
    return std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
}

int shelve_backup(const Context& context, BackupOptions options) {
    const BackupDirectory shelf(options.file);
    if (const auto times = shelf.times(); !times) return context.fail(times.error().text);
    const auto now = this_second();
    options.file = shelf.file_for(now);
    const int code = BackupRun(context, options).run();
    if (code != exit_success) return code;
    const auto complaint = shelf.prune(options.keep.value_or(1), now);
    return complaint ? context.fail(complaint->text) : exit_success;
}

int shelve_backups_for_ever(const Context& context, const BackupOptions& options,
                            milliseconds every) {
    constexpr milliseconds after_a_failure = std::chrono::minutes(1);
    const auto times = BackupDirectory(options.file).times();
    if (!times) return context.fail(times.error().text);
    // A container that is started again and again must not replace all backups within a minute.
    const auto now = this_second();
    const auto last = std::ranges::find_if(*times, [now](auto time) { return time <= now; });
    milliseconds pause = last == times->end() ? milliseconds(0) : every - (now - *last);
    for (;;) {
        std::this_thread::sleep_for(pause);
        const auto began = std::chrono::steady_clock::now();
        const int code = shelve_backup(context, options);
        context.out.flush();
        if (code > exit_by_signal(0)) return code;
        pause = (code == exit_success ? every : std::min(every, after_a_failure)) -
                std::chrono::floor<milliseconds>(std::chrono::steady_clock::now() - began);
    }
}

int take_backup(const Context& context, const BackupOptions& options) {
    if (options.every) return shelve_backups_for_ever(context, options, *options.every);
    return options.keep ? shelve_backup(context, options) : BackupRun(context, options).run();
}

}  // namespace

void add_backup_command(CLI::App& app, Action& action) {
    auto options = std::make_shared<BackupOptions>();
    auto* command = app.add_subcommand("backup", "Save a backup of the cluster's state to a file");
    command->footer(std::string(restore_instructions));
    command
        ->add_option("FILE", options->file,
                     "Output file, '-' for standard output, or a directory with --keep")
        ->required();
    auto* keep = add_number(
        *command, "--keep", options->keep,
        "Write a timestamped file into the directory and keep only this many backups", 1);
    add_duration(*command, "--every", options->every,
                 "Keep running and take a backup at this interval; requires --keep",
                 std::chrono::seconds(1))
        ->needs(keep);
    command->add_flag(
        "--stale", options->stale,
        "Back up one member's local state, which works without a leader but may be out of date");
    command->callback([&action, options] {
        action = [options](Context& context) { return take_backup(context, *options); };
    });
}

}  // namespace gavel::cli
