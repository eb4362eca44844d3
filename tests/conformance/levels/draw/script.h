#pragma once

#include <array>
#include <boost/algorithm/hex.hpp>
#include <iostream>
#include <string>

#include "proto/codec.h"
#include "statemachine/machine.h"
#include "tests/conformance/levels/stage.h"

namespace gavel::levels {

// Some of these differ only in whitespace that a JSON comparison ignores, and others in whitespace
// that it must not ignore.
inline constexpr std::array json_texts{R"({"a":"\" b"})", "{ \"a\"\t:\r\n\"\\\" b\" } ",
                                       R"({"a":"\"b"})", "12", "1 2"};

// Prints a script for gavel-play. It also executes the script, so that a command can refer to
// existing sessions and tokens.
class Script {
public:
    Script(const std::string& name, const Limits& limits, std::uint64_t alpha,
           statemachine::FormatLevel level = statemachine::first_level)
        : machine_(limits, alpha, initial_members()) {
        std::cout << "script " << name << '\n';
        const auto print = [&](std::string_view limit, auto field) {
            if (limits.*field == Limits{}.*field) return;
            std::cout << "limit " << limit << ' ' << limits.*field << '\n';
        };
        for_each_limit(print);
        for_each_access_limit(print);
        for_each_sequence_limit(print);
        for_each_log_limit(print);
        std::cout << "found " << alpha << '\n';
        if (level > statemachine::first_level) run(statemachine::RaiseLevel{level, 1});
    }

    // An entry that cannot be decoded takes no slot.
    void run(const statemachine::Entry& entry) {
        const std::string bytes = proto::encode(entry);
        std::cout << "entry " << boost::algorithm::hex_lower(bytes) << '\n';
        if (const auto decoded = decode_for(machine_.globals(), bytes)) {
            machine_.apply(machine_.slot().next(), *decoded);
        }
    }
    // Returns the command's revision.
    statemachine::Revision run(statemachine::Command command) {
        run({.stamp = 1'700'000'000'000, .command = std::move(command)});
        return machine_.revision();
    }
    void noop() {
        std::cout << "noop\n";
        machine_.apply_noop(machine_.slot().next());
    }
    static void restart() { std::cout << "restart\n"; }

    const statemachine::Machine& machine() const { return machine_; }

private:
    statemachine::Machine machine_;
};

// Prints random commands, under small limits or the product's.
void print_drawn_script(statemachine::FormatLevel level, std::uint64_t seed);
// Prints the cases that random commands miss: each size at and beyond its limit, and long
// sequences.
void print_written_scripts(statemachine::FormatLevel level);
// Prints the hand-written scripts for the idempotency keys of level 8.
void print_deduplication_scripts(statemachine::FormatLevel level);
// Prints those for its long key names, and for its limits of identities and its sign-in.
void print_long_name_scripts(statemachine::FormatLevel level);
void print_tenant_scripts(statemachine::FormatLevel level);
// Prints the one for the change log of level 9.
void print_change_log_script(statemachine::FormatLevel level);
void print_stepwise_delete_script(statemachine::FormatLevel level);

}  // namespace gavel::levels
