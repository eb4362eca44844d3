#pragma once

#include <string>

#include "cli/context.h"
#include "cli/output/tone.h"

namespace gavel::cli {

// Messages of work that must not wait for a reader. What standard error does not take at once is
// owed, and follows in order.
class Messages {
public:
    explicit Messages(const Context& context) : context_(context) {}

    void say(const std::string& message, Tone tone = Tone::plain);
    bool are_owed() const { return !owed_.empty(); }
    // Takes a moment at most.
    void try_again();
    // The last try. It waits a little if bad news are owed.
    void finish();

private:
    const Context& context_;
    std::string owed_;
    bool owes_bad_news_ = false;
};

}  // namespace gavel::cli
