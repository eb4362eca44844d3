#include "cli/context.h"

#include <ostream>

#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/terminal_filter.h"
#include "tls/token.h"

namespace gavel::cli {

void Context::say(const std::string& message, Tone tone) const {
    err << Verbatim{line_for(message, tone)} << std::flush;
}

std::string Context::line_for(const std::string& message, Tone tone) const {
    return painted("gavel:", tone, err_color) + ' ' +
           escape_bidi_controls(printable(tls::redact_for_log(message))) + '\n';
}

int Context::fail(const Failure& failure) const {
    return fail(describe(failure), distinct_exit_code(failure));
}

int Context::fail(const std::string& complaint, int distinct) const {
    distinct_code = distinct;
    say(complaint, Tone::bad);
    return exit_error;
}

}  // namespace gavel::cli
