#include "cli/commands/backup_filter.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "cli/command_failure.h"
#include "cli/lock/supervisor.h"
#include "cli/process/child.h"
#include "cli/process/signals.h"

namespace gavel::cli {
namespace {

[[noreturn]] void cannot_hold_backup() {
    throw CommandFailure(std::string("cannot hold the backup in memory: ") + std::strerror(errno));
}

[[noreturn]] void fail_for_filter(const std::string& predicate) {
    throw CommandFailure("the filter " + predicate + "; no backup was stored or deleted");
}

}  // namespace

BackupFilter::BackupFilter(std::string command) : command_(std::move(command)) { clear(); }

void BackupFilter::write(std::string_view bytes) {
    if (!write_all(memory_.get(), bytes)) cannot_hold_backup();
}

void BackupFilter::clear() {
    memory_ = Descriptor(::memfd_create("gavel-backup", MFD_CLOEXEC));
    if (memory_.get() < 0) cannot_hold_backup();
}

void BackupFilter::run(AtomicFile& output, const sigset_t& signal_mask) const {
    const off_t size = ::lseek(memory_.get(), 0, SEEK_END);
    ::lseek(memory_.get(), 0, SEEK_SET);
    SignalQueue signals{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGCHLD, SIGCONT, SIGTTOU};
    // Without pipefail, which many an sh lacks, a pipeline hides all failures but the last one.
    auto child = Child::start({.command = {"bash", "-o", "pipefail", "-c", command_},
                               .signal_mask = signal_mask,
                               .signal_when_parent_dies = SIGTERM,
                               .take_terminal = true,
                               .input_descriptor = memory_.get(),
                               .output_descriptor = output.descriptor()});
    if (!child) fail_for_filter("needs bash: " + child.error().message);
    int signalled = 0;
    const int code = wait_for(*child, signals, signalled);
    child->take_terminal_back();
    if (signalled != 0) throw exit_with(exit_by_signal(signalled));
    if (code != 0) fail_for_filter("exited with code " + std::to_string(code));
    // The command shares the offset.
    if (::lseek(memory_.get(), 0, SEEK_CUR) != size)
        fail_for_filter("did not read the whole backup from its standard input");
    if (::lseek(output.descriptor(), 0, SEEK_END) <= 0)
        fail_for_filter("wrote nothing to its standard output");
}

}  // namespace gavel::cli
