#include "cli/context.h"

#include <ostream>

#include "cli/exit_code.h"
#include "cli/outlet.h"
#include "cli/text.h"

namespace gavel::cli {

namespace {

std::string message_line(const std::string& message, Tone tone, bool color) {
    return painted("gavel:", tone, color) + ' ' + printable(message) + '\n';
}

}  // namespace

void Context::say(const std::string& message, Tone tone) const {
    err << message_line(message, tone, err_color) << std::flush;
}

void Context::say_within(std::chrono::milliseconds patience, const std::string& message,
                         Tone tone) const {
    write_within(err, message_line(message, tone, err_color), patience);
}

int Context::fail(const Failure& failure) const { return fail(describe(failure)); }

int Context::fail(const std::string& complaint) const {
    say(complaint, Tone::bad);
    return exit_error;
}

}  // namespace gavel::cli
