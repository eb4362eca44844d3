#pragma once

#include <string>

#include "cli/common/tone.h"
#include "cli/context.h"

namespace gavel::cli {

// Writes messages to standard error without waiting for a slow reader. What cannot be written at
// once is queued and written later, in order. `gavel lock` owns it and uses it on the main thread.
class MessageQueue {
public:
    explicit MessageQueue(const Context& context) : context_(context) {}

    void say(const std::string& message, Tone tone = Tone::plain);
    bool has_pending() const { return !pending_.empty(); }
    // Writes as much of the queue as possible, and blocks only briefly.
    void write_pending();
    // Makes a last attempt. It waits up to two seconds if an error is still queued.
    void finish();

private:
    const Context& context_;
    std::string pending_;
    bool has_pending_error_ = false;
};

}  // namespace gavel::cli
