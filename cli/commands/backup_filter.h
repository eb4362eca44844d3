#pragma once

#include <signal.h>

#include <string>
#include <string_view>

#include "base/descriptor.h"
#include "cli/files/atomic_file.h"

namespace gavel::cli {

// Holds a backup in memory while it is downloaded and verified, and then passes it through a shell
// command, so that the unfiltered bytes are in no file system. Used only on the main thread.
class BackupFilter {
public:
    explicit BackupFilter(std::string command);

    void write(std::string_view bytes);
    void clear();

    // Runs the command with `signal_mask`. It fails unless the command reads all of the backup,
    // writes something to `output`, and exits with 0.
    void run(AtomicFile& output, const sigset_t& signal_mask) const;

private:
    std::string command_;
    Descriptor memory_;
};

}  // namespace gavel::cli
