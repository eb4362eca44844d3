#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/client/endpoint.h"
#include "cli/command_failure.h"
#include "cli/common/tone.h"
#include "cli/exit_code.h"
#include "cli/surroundings.h"

namespace gavel::cli {

class Client;

enum class Format { table, json, jsonl, value };

// What one run of the tool was given: where it writes, how, and whom it talks to.
struct Context : Surroundings {
    explicit Context(const Surroundings& surroundings) : Surroundings(surroundings) {}

    bool color = false;      // Of data.
    bool err_color = false;  // Of messages.
    Format format = Format::table;
    std::vector<Endpoint> endpoints{};
    std::string cluster{};               // Their name in config.toml, if any.
    std::vector<std::string> command{};  // What followed "--" or "--exec".
    Target flags{};                      // The options that say whom to talk to.
    // What the last complaint makes of exit_error, for those who ask for distinct codes.
    mutable int distinct_code = exit_error;
    mutable std::shared_ptr<Client> shared_client{};

    // The client of the main thread, made at its first use. No signal interrupts it.
    Client& client() const;
    bool prints_json() const { return format == Format::json || format == Format::jsonl; }

    // One line on stderr.
    void say(const std::string& message, Tone tone = Tone::plain) const;
    // Prints the failure and gives its exit code. Only a command that goes on calls this itself.
    int report(const CommandFailure& failure) const;
};

}  // namespace gavel::cli
