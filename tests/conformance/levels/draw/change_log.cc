// These are the hand-written scripts for the change log and the stepwise delete of level 9.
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

// A tree is deleted in steps under one idempotency key, and a late step finds the record.
void print_stepwise_delete_script(FormatLevel level) {
    Script script("stepwise-delete", {.deleted_at_once = 4}, 1, level);
    for (int i = 0; i < 7; ++i) script.run(PutKey{.key = "tree/" + std::to_string(i)});
    for (const std::uint64_t before : {0U, 2U, 4U, 2U}) {
        script.run(
            {.idempotency = IdempotencyKey{"delete", 1},
             .command = DeletePrefix{.key = "tree/", .in_steps = true, .deleted_before = before}});
        if (before == 4) script.run(PutKey{.key = "tree/new"});
    }
}

}  // namespace gavel::levels
