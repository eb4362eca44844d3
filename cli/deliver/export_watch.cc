#include <poll.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "cli/common/text.h"
#include "cli/deliver/exporter.h"
#include "cli/deliver/tree_mirror.h"
#include "cli/process/service_manager.h"

namespace gavel::cli {

namespace {

using ExportClock = std::chrono::steady_clock;

// A step that is repeated at growing intervals until it succeeds.
class RepeatedStep {
public:
    void request(std::chrono::seconds delay = {}) {
        succeed();
        due_ = ExportClock::now() + delay;
    }
    void succeed() { *this = RepeatedStep(); }
    // Returns whether the reason is news.
    bool fail(const std::string& reason) {
        due_ = ExportClock::now() + pause_;
        pause_ = std::min(2 * pause_, longest_pause);
        return std::exchange(reason_, reason) != reason;
    }

    ExportClock::time_point due() const { return due_; }
    bool is_due() const { return due_ <= ExportClock::now(); }
    const std::string& reason() const { return reason_; }

private:
    static constexpr std::chrono::seconds longest_pause{60};

    ExportClock::time_point due_ = ExportClock::time_point::max();
    std::chrono::seconds pause_{1};
    std::string reason_{};
};

// Keeps the folder current. Once it has files to offer, only a signal ends it.
class ExportWatch {
public:
    ExportWatch(const Context& context, const ExportOptions& options)
        : context_(context),
          exporter_(context, options),
          folder_(options.folder, options.prefix, options.file_mode),
          revision_(folder_.revision()),
          mirror_(context.endpoints, options.prefix, options.with_ephemeral) {}

    int run() {
        for (;;) {
            if (const auto signal = signals_.take()) return exit_by_signal(*signal);
            take_news();
            if (delivery_.is_due()) deliver();
            if (!has_started_ && revision_ && ExportClock::now() >= start_deadline_) start();
            report_status();
            if (reload_.is_due()) reload();
            if (cleanup_.is_due()) clean_up();
            if (exit_code_) return *exit_code_;
            report_status();
            wait();
        }
    }

private:
    // Saved files may be old, so the program that waits for them starts only after this time, or
    // once the cluster has refused the connection or supplied a revision.
    static constexpr std::chrono::seconds start_patience{5};

    void take_news() {
        auto news = mirror_.take_news();
        for (const std::string& notice : news.notices) context_.say(notice);
        if (news.tree) {
            tree_ = std::move(news.tree);
            watch_failure_.clear();
            delivery_.request();
        }
        if (!news.failure) return;
        // Without any files, a wrong token or permission is better reported by an exit.
        if (!revision_ && !news.failure->is_outage()) throw CommandFailure(*news.failure);
        if (std::exchange(watch_failure_, news.failure->code) != news.failure->code)
            context_.say(describe(*news.failure) + "; retrying", Tone::bad);
        start_deadline_ = ExportClock::now();
    }

    void deliver() {
        const std::string kept =
            revision_ ? "; keeping revision " + std::to_string(*revision_) : "";
        attempt(delivery_,
                "revision " + std::to_string(tree_->revision) + " is not exported: ", kept, [this] {
                    const bool has_changed = exporter_.deliver(*tree_, folder_, signals_);
                    // After a failure, the link may have been switched without a reload.
                    if (has_changed || !delivery_.reason().empty()) reload_.request();
                    revision_ = tree_->revision;
                    tree_.reset();
                    has_delivered_ = true;
                    cleanup_.request();
                });
        start_deadline_ = ExportClock::now();
    }

    void start() {
        has_started_ = true;
        if (!has_delivered_)
            context_.say("starting from the saved files of revision " + std::to_string(*revision_));
        // This precedes the reload, which may wait for a service that waits for this one.
        notify_service_manager("READY=1");
        // The previous process may have exited between a switch and its reload.
        reload_.request();
    }

    void reload() {
        attempt(reload_, "", "; retrying",
                [this] { exporter_.reload(folder_.link(), *revision_, signals_); });
    }

    void clean_up() {
        attempt(cleanup_, "", "", [this] { exporter_.remove_retired(folder_); });
        cleanup_.request(SwitchedFolder::retired_lifetime);
    }

    void attempt(RepeatedStep& step, const std::string& before, const std::string& after,
                 const auto& work) {
        if (exit_code_) return;
        try {
            work();
            step.succeed();
        } catch (const CommandFailure& failure) {
            // A signal that was passed on to a command has left the queue.
            if (failure.exit_code > exit_by_signal(0)) exit_code_ = failure.exit_code;
            if (!exit_code_ && step.fail(before + failure.message))
                context_.say(step.reason() + after, Tone::bad);
        }
    }

    void report_status() {
        std::string status = !delivery_.reason().empty() ? delivery_.reason()
                             : !reload_.reason().empty() ? reload_.reason()
                             : revision_                 ? "revision " + std::to_string(*revision_)
                                                         : "waiting for the cluster";
        if (status == status_) return;
        status_ = std::move(status);
        notify_service_manager("STATUS=" + printable(status_));
    }

    void wait() {
        const auto now = ExportClock::now();
        auto until =
            std::min({delivery_.due(), reload_.due(), cleanup_.due(), now + std::chrono::hours{1}});
        if (!has_started_ && revision_) until = std::min(until, start_deadline_);
        const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(until - now);
        std::array<pollfd, 2> sources{{{.fd = signals_.fd(), .events = POLLIN, .revents = 0},
                                       {.fd = mirror_.fd(), .events = POLLIN, .revents = 0}}};
        ::poll(sources.data(), sources.size(), std::max(0, static_cast<int>(timeout.count())));
    }

    const Context& context_;
    const Exporter exporter_;
    SwitchedFolder folder_;
    std::optional<std::uint64_t> revision_;  // The folder has the files of this revision.
    SignalQueue signals_{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    TreeMirror mirror_;
    std::optional<Tree> tree_{};  // This is the latest revision, until it is delivered.
    RepeatedStep delivery_{};
    RepeatedStep reload_{};
    RepeatedStep cleanup_{};
    ExportClock::time_point start_deadline_ = ExportClock::now() + start_patience;
    bool has_delivered_ = false;
    bool has_started_ = false;
    std::string watch_failure_{};  // This is the code of the failure that was reported last.
    std::string status_{};
    std::optional<int> exit_code_{};
};

}  // namespace

int watch_and_export(const Context& context, const ExportOptions& options) {
    return ExportWatch(context, options).run();
}

}  // namespace gavel::cli
