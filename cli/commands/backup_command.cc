#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>
#include <thread>

#include "base/hex.h"
#include "base/text_format.h"
#include "cli/arguments/help.h"
#include "cli/client/client.h"
#include "cli/commands.h"
#include "cli/commands/backup_directory.h"
#include "cli/commands/backup_filter.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/files/atomic_file.h"
#include "cli/process/signals.h"
#include "cli/runner.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

// The member writes its state first; then a piece comes each time one was taken.
constexpr milliseconds silence_limit{30'000};

struct BackupOptions {
    std::string file{};
    std::string filter{};
    bool stale = false;
    bool replaces = false;
    bool only_confirms = false;
    std::optional<std::uint64_t> keep{};  // With it `file` is a folder.
    std::optional<milliseconds> every{};
};

Call confirmation() { return {.method = "POST", .target = "/v1/backup/confirm"}; }

class BackupRun {
public:
    BackupRun(const Context& context, const BackupOptions& options)
        : context_(context), options_(options) {
        // So that a signal leaves no half of a file behind. Standard output may be read by somebody
        // who has stopped reading: there a signal ends us as it ends anybody.
        if (!to_output()) signals_.emplace({SIGINT, SIGTERM, SIGHUP, SIGQUIT});
        client_.emplace(context.endpoints, signals_ ? signals_->fd() : -1);
    }

    void run() {
        if (!to_output()) {
            file_.emplace(options_.file);
            if (!options_.filter.empty()) filter_.emplace(options_.filter);
        } else if (!options_.filter.empty()) {
            throw UsageError{"--filter requires a file or a directory; after '-', use a pipe"};
        } else if (context_.out_is_terminal) {
            throw UsageError{
                "cannot write a backup to a terminal; name a file or redirect standard output"};
        }
        const auto patient_until = std::chrono::steady_clock::now() + Call{}.patience;
        std::optional<std::size_t> busy_at;  // The last try that a member had no room for.
        std::string told;
        for (std::size_t tries = 1;; ++tries) {
            const auto answer = fetch();
            if (const auto signal = signals_ ? signals_->take() : std::nullopt)
                throw exit_with(exit_by_signal(*signal));
            if (failure_) throw CommandFailure(*failure_);
            if (answer && scanner_.frames().complete()) return finish();
            const std::string why = answer ? "the backup is incomplete: the download ended early"
                                           : describe(answer.error());
            const bool again = !answer && !answer.error().retryable ? false : may_begin_anew();
            const int distinct = answer ? exit_unavailable : distinct_exit_code(answer.error());
            if (!again) throw CommandFailure(why, distinct);
            // A closed port says less than a member that has no leader.
            if (told.empty() || answer || answer.error().status != 0) told = why;
            if (!answer && answer.error().code == "overloaded") busy_at = tries;
            if (tries < context_.endpoints.size()) {
                context_.say(why + "; retrying at the next endpoint");
            } else {
                const bool is_busy = busy_at && tries < *busy_at + context_.endpoints.size();
                if (!is_busy || std::chrono::steady_clock::now() >= patient_until)
                    throw CommandFailure(told, distinct);
                client_->pause(milliseconds(250));
            }
            if (answer) client_->use_next_endpoint();
            if (file_) file_->clear();
            if (filter_) filter_->clear();
            scanner_ = {};
            bytes_ = 0;
        }
    }

    const BackupSummary& summary() const { return scanner_.summary(); }

private:
    bool to_output() const { return options_.file == "-"; }
    // What went to standard output cannot be taken back.
    bool may_begin_anew() const { return file_ || bytes_ == 0; }

    Result<HttpResponse, Failure> fetch() {
        return client_->stream(
            {.target = options_.stale ? "/v1/backup?consistency=stale" : "/v1/backup",
             .attempt_limit = silence_limit},
            [this](std::string_view piece) {
                // An exception must not pass through the HTTP client.
                try {
                    take(piece);
                } catch (const CommandFailure& failure) {
                    failure_ = failure;
                }
                return !failure_;
            });
    }

    void take(std::string_view piece) {
        if (!scanner_.feed(piece))
            throw CommandFailure("the backup is invalid: " + scanner_.frames().complaint());
        bytes_ += piece.size();
        if (filter_) return filter_->write(piece);
        if (file_) return file_->write(piece);
        if (!context_.out.write(piece.data(), static_cast<std::streamsize>(piece.size())))
            throw CommandFailure("cannot write to standard output");
    }

    // A refusal would stop a scheduled backup for good after an intended deletion.
    void set_aside(const BackupSummary& old) const {
        std::error_code error;
        const auto file = std::filesystem::canonical(options_.file, error);
        const std::string kept = file.string() + ".revision-" + std::to_string(old.revision);
        if (!error) std::filesystem::rename(file, kept, error);
        if (error) throw CommandFailure("cannot keep " + options_.file + ": " + error.message());
        std::filesystem::rename(summary_file_of(file), summary_file_of(kept), error);
        context_.say("kept the previous backup as " + kept + ": it has " +
                     count_text(old.keys, "key") + ", and the new one only " +
                     std::to_string(summary().keys));
    }

    // Gives the new file its name, unless that would destroy something that it does not replace.
    void store(AtomicFile& file) {
        if (filter_) filter_->run(file, signals_->mask_before());
        std::error_code absent;
        const bool has_content = std::filesystem::file_size(options_.file, absent) > 0 && !absent;
        if (has_content && !options_.replaces) {
            const auto old = summarise_backup(options_.file);
            if (const auto reason = why_not_superseded(old, summary()))
                throw CommandFailure("did not replace " + options_.file + ": " + *reason +
                                     "; move it away, or add --replace");
            if (old->precedes_a_loss(summary().keys)) set_aside(*old);
        }
        file.finish();
        if (filter_) write_summary_file(options_.file, summary());
        // The backup is good in any case. A member without this route counts the download instead.
        const auto confirmed = client_->attempt(confirmation());
        if (!confirmed && confirmed.error().status != 404)
            context_.say("the backup is stored, but monitoring will not show it: " +
                         describe(confirmed.error()));
    }

    void finish() {
        if (file_) store(*file_);
        if (!file_ && !context_.out.flush())
            throw CommandFailure("cannot write to standard output");
        const std::string digest = hex(scanner_.frames().digest());
        const std::string revision = std::to_string(summary().revision);
        const std::string told = "revision " + revision + " of cluster " + summary().cluster_id +
                                 ", " + std::to_string(bytes_) + " bytes, digest " + digest;
        if (to_output()) {
            context_.say(told);
        } else {
            const nlohmann::json result{{"file", options_.file},
                                        {"cluster_id", summary().cluster_id},
                                        {"revision", revision},
                                        {"bytes", bytes_},
                                        {"digest", digest}};
            print_result(context_, result, revision, printable(options_.file + ": " + told));
        }
    }

    const Context& context_;
    const BackupOptions& options_;
    std::optional<SignalQueue> signals_{};
    std::optional<Client> client_{};
    std::optional<AtomicFile> file_{};
    std::optional<BackupFilter> filter_{};
    BackupScanner scanner_{};
    std::optional<CommandFailure> failure_{};
    std::uint64_t bytes_ = 0;
};

std::chrono::sys_seconds this_second() {
    return std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
}

void shelve_backup(const Context& context, BackupOptions options) {
    const BackupDirectory shelf(options.file);
    static_cast<void>(shelf.times());  // This fails early if it is no directory.
    // Only pruning may remove a backup, so two in one second must not get the same name.
    if (std::error_code absent; std::filesystem::exists(shelf.file_for(this_second()), absent))
        std::this_thread::sleep_until(this_second() + std::chrono::seconds(1));
    const auto now = this_second();
    options.file = shelf.file_for(now);
    BackupRun run(context, options);
    run.run();
    for (const auto& sentence : shelf.prune(options.keep.value_or(1), run.summary(), now))
        context.say(sentence);
}

int shelve_backups_for_ever(const Context& context, const BackupOptions& options,
                            milliseconds every) {
    constexpr milliseconds after_a_failure = std::chrono::minutes(1);
    const auto times = BackupDirectory(options.file).times();
    // A container that is started again and again must not replace all backups within a minute.
    const auto now = this_second();
    const auto last = std::ranges::find_if(times, [now](auto time) { return time <= now; });
    milliseconds pause = last == times.end() ? milliseconds(0) : every - (now - *last);
    for (;;) {
        std::this_thread::sleep_for(pause);
        const auto began = std::chrono::steady_clock::now();
        const int code = run_action(context, [&options](const Context& own) {
            shelve_backup(own, options);
            return exit_success;
        });
        context.out.flush();
        // A signal that arrives while a complete backup is being saved ends the schedule, too.
        if (code > exit_by_signal(0) || is_told_to_end()) return code;
        pause = (code == exit_success ? every : std::min(every, after_a_failure)) -
                std::chrono::floor<milliseconds>(std::chrono::steady_clock::now() - began);
    }
}

int take_backup(const Context& context, const BackupOptions& options) {
    if (options.only_confirms) {
        require(context.client().call(confirmation()));
    } else if (options.every) {
        return shelve_backups_for_ever(context, options, *options.every);
    } else if (options.keep) {
        shelve_backup(context, options);
    } else {
        BackupRun(context, options).run();
    }
    return exit_success;
}

}  // namespace

void add_backup_command(Command& app) {
    auto& command = app.add_command(
        "backup", "Save a backup of the cluster's state to a file",
        {.group = HelpGroup::data,
         .reach = Reach::given_members,
         .examples = "gavel backup gavel.backup\n"
                     "gavel backup /var/backups/gavel --keep 24 --every 1h\n"
                     "gavel backup /var/backups/gavel --keep 7 --filter 'age -R recipients.txt'",
         .footer = restore_instructions,
         .manual = "Downloads a consistent copy of the whole state from one member. The file gets "
                   "its final name only after its digest has been verified."});
    auto& options = command.runs(take_backup);
    auto* file = command.add_option(
        "FILE", options.file, "Output file, '-' for standard output, or a directory with --keep");
    auto* keep = command.add_number(
        "--keep", options.keep,
        "Write a timestamped file into the directory and keep only this many backups", 1);
    command
        .add_duration("--every", options.every,
                      "Keep running and take a backup at this interval; requires --keep",
                      std::chrono::seconds(1))
        ->needs(keep);
    auto* filter = command.add_name(
        "--filter", options.filter,
        "Pass the verified backup through this command, such as age, and store its output; it runs "
        "with bash -o pipefail");
    filter->type_name("SHELL-COMMAND");
    command.add_flag(
        "--stale", options.stale,
        "Back up one member's local state, which works without a leader but may be out of date");
    command
        .add_flag("--replace", options.replaces,
                  "Replace FILE even if it is not an earlier backup of this cluster")
        ->excludes(keep);
    command
        .add_flag("--confirm", options.only_confirms,
                  "Take no backup, but report to monitoring that one from standard output is "
                  "safely stored")
        ->excludes(file, keep, filter);
    command.require_given("FILE",
                          [&options] { return !options.file.empty() || options.only_confirms; });
}

}  // namespace gavel::cli
