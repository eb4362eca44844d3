#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/arguments/author.h"
#include "cli/client/client.h"
#include "cli/context.h"

namespace gavel::cli {

// What every write to keys has: its note, and the lock that it rests on, which is one that is named
// or the one that the tool runs under.
struct WriteOptions {
    bool held = false;
    std::string lock{};
    std::optional<std::uint64_t> token{};
    Note note{};
};

void add_write_options(Command& command, WriteOptions& options);

// Has the call name the note and the lock. Ends the command when there is no lock to name.
void apply_write_options(Call& call, const WriteOptions& options, const Context& context);

}  // namespace gavel::cli
