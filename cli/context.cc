#include "cli/context.h"

#include <ostream>

#include "cli/client/client.h"
#include "cli/output/streams.h"

namespace gavel::cli {

Client& Context::client() const {
    if (!shared_client) shared_client = std::make_shared<Client>(endpoints);
    return *shared_client;
}

void Context::say(const std::string& message, Tone tone) const {
    err << Verbatim{message_line(message, tone, err_color)} << std::flush;
}

int Context::report(const CommandFailure& failure) const {
    distinct_code = failure.distinct_code;
    if (!failure.message.empty()) say(failure.message, Tone::bad);
    for (const std::string& line : failure.advice) {
        if (!line.empty()) say(line);
    }
    return failure.exit_code;
}

}  // namespace gavel::cli
