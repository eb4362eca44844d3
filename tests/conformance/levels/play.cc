// gavel-play executes the script on its standard input, and prints each line with its effects (see
// README.md). It is also built with the sources of each level's commit, so it may use only what all
// of them have.
#include <boost/algorithm/hex.hpp>
#include <iostream>
#include <map>
#include <memory>
#include <sstream>
#include <stdexcept>

#include "proto/codec.h"
#include "stage.h"
#include "statemachine/machine.h"

namespace gavel::levels {
namespace {

using statemachine::Applied;
using statemachine::Machine;
using statemachine::RowValue;

std::string word_of(const std::string& bytes) {
    return bytes.empty() ? "-" : boost::algorithm::hex_lower(bytes);
}

// One alternative of RowValue stands for a deleted row, and four share the access table. The
// issuers of level 8 are a fifth.
template <class Table, class Of = Limits>
constexpr std::size_t count_tables() {
    return std::variant_size_v<RowValue> - (requires { Table::access; } ? 4 : 1) -
           (requires { &Of::issuers; } ? 1 : 0);
}

// The sources of older levels do not distinguish slots from revisions.
auto next_slot_of(const auto& machine) {
    if constexpr (requires { machine.slot(); }) {
        return machine.slot().next();
    } else {
        return machine.applied() + 1;
    }
}

class Player {
public:
    void play(const std::string& line) {
        std::cout << line << '\n';
        std::istringstream words(line);
        std::string verb;
        words >> verb;
        if (verb == "script") return begin_script();
        if (verb == "limit") return set_limit(words);
        if (verb == "found") return bootstrap(words);
        const auto print_limit = [this](std::string_view name, auto field) {
            std::cout << " limit " << name << ' ' << limits_.*field << '\n';
        };
        if (verb == "access-limits") return for_each_access_limit(print_limit);
        if (verb == "sequence-limits") return for_each_sequence_limit(print_limit);
        if (verb == "log-limits") return for_each_log_limit(print_limit);
        if (!machine_) throw std::invalid_argument("no state is founded");
        if (verb == "entry") {
            execute(boost::algorithm::unhex(line.substr(verb.size() + 1)));
        } else if (verb == "noop") {
            machine_->apply_noop(next_slot_of(*machine_));
        } else if (verb == "restart") {
            restart();
        } else {
            throw std::invalid_argument("no such line: " + verb);
        }
        std::cout << " state " << word_of(proto::encode(machine_->globals())) << ' '
                  << machine_->hash() << '\n';
    }

private:
    void begin_script() {
        limits_ = {};
        machine_.reset();
        stored_.clear();
    }

    void set_limit(std::istream& words) {
        std::string wanted;
        words >> wanted;
        bool is_set = false;
        const auto set = [&](std::string_view name, auto field) {
            if (name == wanted) is_set = static_cast<bool>(words >> limits_.*field);
        };
        for_each_limit(set);
        for_each_access_limit(set);
        for_each_sequence_limit(set);
        for_each_log_limit(set);
        if (!is_set) throw std::invalid_argument("cannot set the limit " + wanted);
    }

    // The limits that a script does not set also belong to the level, so they are printed.
    void bootstrap(std::istream& words) {
        std::uint64_t alpha = 0;
        if (!(words >> alpha)) throw std::invalid_argument("a state needs its alpha");
        machine_ = std::make_unique<Machine>(limits_, alpha, initial_members());
        for_each_limit([&](std::string_view name, auto field) {
            std::cout << " limit " << name << ' ' << machine_->limits().*field << '\n';
        });
    }

    void execute(const std::string& bytes) {
        const auto entry = decode_for(machine_->globals(), bytes);
        if (!entry) {
            std::cout << " undecodable\n";
            return;
        }
        if (const std::string again = proto::encode(*entry); again != bytes) {
            std::cout << " written " << word_of(again) << '\n';
        }
        const Applied applied = machine_->apply(next_slot_of(*machine_), *entry);
        machine_->check_invariants();
        // An outcome can be encoded only as part of a request record.
        const RowValue answer = std::make_shared<const statemachine::RequestRecord>(
            statemachine::RequestRecord{applied.request, applied.revision, applied.outcome});
        std::cout << (applied.repeated ? " repeat " : " answer ") << entry->command.index() << ' '
                  << applied.outcome.index() << ' ' << word_of(proto::encode(answer)) << '\n';
        // A retry looks up its values again for the response. A release may correct that at any
        // level, so it is not recorded.
        for (const auto& got : applied.repeated ? decltype(applied.got){} : applied.got) {
            std::cout << " got " << word_of(got ? proto::encode(RowValue(got)) : "") << '\n';
        }
        store(applied.changed);
    }

    // Rows are printed in key order, because the order in which a command changed them reaches
    // neither the disk nor another member.
    void store(const std::vector<statemachine::Row>& rows) {
        std::map<statemachine::RowKey, RowValue> changed;
        for (const auto& row : rows) changed.emplace(row.key, row.value);
        for (const auto& [key, value] : changed) {
            const bool is_gone = std::holds_alternative<std::monostate>(value);
            std::cout << (is_gone ? " gone " : " row ") << static_cast<int>(key.table) << ' '
                      << word_of(key.key);
            if (is_gone) {
                stored_.erase(key);
            } else {
                std::cout << ' ' << word_of(stored_[key] = proto::encode(value));
            }
            std::cout << '\n';
        }
    }

    // Rebuilds the state from its encoded rows, as after a restart or a snapshot.
    void restart() {
        const auto globals = proto::decode_globals(proto::encode(machine_->globals())).value();
        machine_ = std::make_unique<Machine>(limits_, globals.alpha, initial_members());
        for (const auto& [key, bytes] : stored_) {
            machine_->load({key, proto::decode_row(key.table, bytes).value()});
        }
        if (!machine_->finish_load(globals)) throw std::runtime_error("the rows do not load");
    }

    Limits limits_;
    std::unique_ptr<Machine> machine_;
    std::map<statemachine::RowKey, std::string> stored_;
};

}  // namespace
}  // namespace gavel::levels

int main(int count, char** words) {
    namespace machine = gavel::statemachine;
    if (count == 2 && std::string_view(words[1]) == "--kinds") {
        std::cout << std::variant_size_v<machine::Command> << ' '
                  << std::variant_size_v<machine::Outcome> << ' '
                  << gavel::levels::count_tables<machine::Table>() << '\n';
        return 0;
    }
    if (count != 1) {
        std::cerr << "usage: gavel-play <SCRIPT    executes a script "
                     "(tests/conformance/levels/README.md)\n"
                     "       gavel-play --kinds    counts commands, outcomes and tables\n";
        return 2;
    }
    std::ios::sync_with_stdio(false);
    try {
        gavel::levels::Player player;
        for (std::string line; std::getline(std::cin, line);) player.play(line);
    } catch (const std::exception& failure) {
        std::cerr << "gavel-play: " << failure.what() << '\n';
        return 1;
    }
}
