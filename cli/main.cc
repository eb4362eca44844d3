#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <exception>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "base/descriptor.h"
#include "cli/app.h"
#include "cli/arguments/author.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/streams.h"
#include "cli/process/signals.h"

int main(int count, char** arguments) {
    using gavel::cli::Surroundings;
    gavel::reserve_standard_descriptors();
    std::vector<std::string> blank;
    const auto of = [&blank](const char* name) {
        const char* value = ::getenv(name);
        if (value != nullptr && std::string_view(name).starts_with("GAVEL_") &&
            gavel::cli::trimmed(value).empty())
            blank.emplace_back(name);
        return std::string(value == nullptr ? "" : value);
    };
    gavel::cli::OutputBuffer for_data(STDOUT_FILENO);
    gavel::cli::OutputBuffer for_messages(STDERR_FILENO);
    std::ostream out(&for_data);
    std::ostream err(&for_messages);
    err.setf(std::ios::unitbuf);
    err.tie(&out);
    const auto places = gavel::cli::search_paths_of(of("HOME"), of("XDG_CONFIG_HOME"));
    winsize window{};
    const Surroundings surroundings{
        .out = out,
        .err = err,
        .out_is_terminal = ::isatty(STDOUT_FILENO) == 1,
        .err_is_terminal = ::isatty(STDERR_FILENO) == 1,
        .no_color = !of("NO_COLOR").empty() || of("TERM") == "dumb",
        .endpoint_list = of("GAVEL_ENDPOINTS"),
        .cluster_name = of("GAVEL_CLUSTER"),
        .tls = {of("GAVEL_CA"), of("GAVEL_CERT"), of("GAVEL_CERT_KEY"), of("GAVEL_TOKEN_FILE"),
                of("GAVEL_JWT_FILE")},
        .held_lock = of("GAVEL_LOCK_NAME"),
        .held_token = of("GAVEL_LOCK_TOKEN"),
        .held_session = of("GAVEL_SESSION"),
        .author = of("GAVEL_AUTHOR"),
        .find_author = gavel::cli::author_of_this_process,
        .is_dumb = of("TERM") == "dumb",
        .places = places,
        .columns = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0 ? window.ws_col : 0U,
        .exit_codes = of("GAVEL_EXIT_CODES"),
        .traceparent = of("TRACEPARENT"),
        .fingerprint = of("GAVEL_CLUSTER_FINGERPRINT"),
        .discover = of("GAVEL_DISCOVER"),
        .discovery_file = of("GAVEL_DISCOVERY_FILE"),
        .enclosing_sessions = gavel::cli::split_endpoints(of("GAVEL_ENCLOSING_SESSIONS")),
        .blank_variables = blank};
    try {
        const int code = gavel::cli::run_gavel({arguments + 1, arguments + count}, surroundings);
        out.flush();
        gavel::cli::die_if_interrupted(code);
        return code;
    } catch (const std::exception& error) {
        err << "gavel: " << gavel::cli::printable(error.what()) << std::endl;
        return gavel::cli::exit_error;
    }
}
