#pragma once

#include <array>
#include <boost/algorithm/hex.hpp>
#include <iostream>
#include <string>

#include "proto/codec.h"
#include "statemachine/machine.h"
#include "tests/conformance/levels/stage.h"

namespace gavel::levels {

// Some differ only in blanks that a comparison of JSON skips, others in blanks that it must not.
inline constexpr std::array json_texts{R"({"a":"\" b"})", "{ \"a\"\t:\r\n\"\\\" b\" } ",
                                       R"({"a":"\"b"})", "12", "1 2"};

// Prints a script for gavel-play. It executes the script meanwhile, so that a command can name the
// sessions and tokens that there are.
class Script {
public:
    Script(const std::string& name, const Limits& limits, std::uint64_t alpha,
           statemachine::FormatLevel level = statemachine::first_level)
        : machine_(limits, alpha, founders()) {
        std::cout << "script " << name << '\n';
        const auto print = [&](std::string_view limit, auto field) {
            if (limits.*field == Limits{}.*field) return;
            std::cout << "limit " << limit << ' ' << limits.*field << '\n';
        };
        for_each_limit(print);
        for_each_access_limit(print);
        for_each_sequence_limit(print);
        std::cout << "found " << alpha << '\n';
        if (level > statemachine::first_level) run(statemachine::RaiseLevel{level, 1});
    }

    // What cannot be decoded takes no slot.
    void run(const statemachine::Entry& entry) {
        const std::string bytes = proto::encode(entry);
        std::cout << "entry " << boost::algorithm::hex_lower(bytes) << '\n';
        if (const auto decoded = proto::decode_entry(bytes)) {
            machine_.apply(machine_.applied() + 1, *decoded);
        }
    }
    // Gives its slot.
    statemachine::Revision run(statemachine::Command command) {
        run({.stamp = 1'700'000'000'000, .command = std::move(command)});
        return machine_.applied();
    }
    void noop() {
        std::cout << "noop\n";
        machine_.apply_noop(machine_.applied() + 1);
    }
    static void restart() { std::cout << "restart\n"; }

    const statemachine::Machine& machine() const { return machine_; }

private:
    statemachine::Machine machine_;
};

// Commands at random, under small limits or those of the product.
void print_drawn_script(statemachine::FormatLevel level, std::uint64_t seed);
// What chance does not come upon: each size at its bound and beyond it, and long stories.
void print_written_scripts(statemachine::FormatLevel level);
// The written scripts for the idempotency keys of level 8.
void print_deduplication_scripts(statemachine::FormatLevel level);

}  // namespace gavel::levels
