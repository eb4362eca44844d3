// This is the hand-written script for the change log of level 9.
#include <string>

#include "script.h"

namespace gavel::levels {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

// It converts the histories of level 8, and then exceeds both budgets beside a quiet prefix.
void print_change_log_script(FormatLevel level) {
    std::cout << "script log-limits\nlog-limits\n";
    Script script("change-log",
                  {.history_changes = 8,
                   .versions_per_key = 5,
                   .version_bytes = 9'000,
                   .retained_history_bytes = 2'000,
                   .segment_bytes = 400},
                  1, change_log_level - 1);
    const auto write = [&script](int rounds) {
        for (int i = 0; i < rounds; ++i) {
            script.run(PutKey{.key = "busy/" + std::to_string(i % 13), .value = std::to_string(i)});
            if (i % 3 == 0) script.run(PutKey{.key = "hot", .author = "ann"});
            if (i % 7 == 0) script.run(DeleteKey{.key = "busy/3", .reason = "unused"});
            if (i % 19 == 0) script.run(PutKey{.key = "quiet/a", .value = std::string(500, 'v')});
        }
        Script::restart();
    };
    write(40);
    script.run(RaiseLevel{level, 1});
    write(90);
    script.run(ErasePast{"quiet/a"});
    script.run({.command = PinMembers{}, .spares_room = true});
    write(5);
}

}  // namespace gavel::levels
