#pragma once

#include <string>

#include "cli/context.h"
#include "cli/output/tone.h"

namespace gavel::cli {

// Writes messages to standard error without waiting for a slow reader. What cannot be written at
// once is queued and written later, in order. `gavel lock` owns it and uses it on the main thread.
class Messages {
public:
    explicit Messages(const Context& context) : context_(context) {}

    void say(const std::string& message, Tone tone = Tone::plain);
    bool are_owed() const { return !owed_.empty(); }
    // Writes as much of the queue as possible, and blocks only briefly.
    void try_again();
    // Makes a last attempt. It waits up to two seconds if an error is still queued.
    void finish();

private:
    const Context& context_;
    std::string owed_;
    bool owes_bad_news_ = false;
};

}  // namespace gavel::cli
