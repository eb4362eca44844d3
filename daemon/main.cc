#include <sys/prctl.h>

#include <cstdio>
#include <exception>
#include <span>
#include <string>
#include <vector>

#include "base/descriptor.h"
#include "daemon/config/help_text.h"
#include "daemon/config/manual.h"
#include "daemon/config/parse_options.h"
#include "daemon/logging/complaint.h"
#include "daemon/logging/log.h"
#include "daemon/recover/recover.h"
#include "daemon/service.h"
#include "daemon/startup/data_directory.h"

// Without a thread of its own, jemalloc keeps what the state's writer freed until the next commit.
// Huge pages spare page faults. Each arena takes some of them, so the arenas are few.
extern "C" {
const char* malloc_conf = "background_thread:true,max_background_threads:1,thp:always,narenas:4";
}

namespace {

constexpr int exit_usage = 2;

int print(const std::string& text) {
    std::fputs(text.c_str(), stdout);
    if (std::fflush(stdout) == 0) return 0;
    gavel::daemon::complain("cannot write to standard output");
    return 1;
}

int run(const std::vector<std::string>& arguments) {
    using namespace gavel::daemon;
    if (!arguments.empty() && arguments.front() == "recover") {
        return run_recover(std::span(arguments).subspan(1));
    }
    if (arguments.size() == 1 && arguments.front() == manual_call) return print(manual());
    if (arguments.size() == 1 && arguments.front() == config_template_call) {
        return print(config_template());
    }
    if (arguments.size() == 2 && arguments.front() == dispensable_call) {
        return is_dispensable(arguments.back()) ? 0 : 1;
    }
    Environment environment = environment_of_process();
    const auto invocation = parse_options(arguments, environment);
    if (!invocation) {
        complain(invocation.error().what);
        return exit_usage;
    }
    if (invocation->print) return print(*invocation->print);
    if (invocation->only_checks) return check_service(invocation->options);
    return run_service(invocation->options, [&] {
        Environment noted = take_environment_of_reload(environment);
        auto again = parse_options(arguments, noted);
        if (again) environment = std::move(noted);
        return again;
    });
}

}  // namespace

int main(int argc, char** argv) {
    gavel::reserve_standard_descriptors();
    // The service starts it through a link, whose name `ps` and the journal would show.
    ::prctl(PR_SET_NAME, "gaveld");
    try {
        return run({argv + 1, argv + argc});
    } catch (const std::exception& error) {
        gavel::daemon::log::stop();
        gavel::daemon::complain(error.what());
        return 1;
    }
}
