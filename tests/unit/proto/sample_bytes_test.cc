#include <gtest/gtest.h>

#include <boost/algorithm/hex.hpp>
#include <fstream>
#include <memory>
#include <set>
#include <string>

#include "tests/support/paths.h"
#include "tests/unit/proto/samples.h"

namespace gavel::proto {
namespace {

// Disks and released members already have these bytes. A new sample adds a line to the file, and a
// line changes only with its sample.
TEST(Codec, KeepsTheBytesOfEverySample) {
    std::ifstream file(test::source_folder() + "/tests/unit/proto/sample_bytes.txt");
    std::set<std::string> pinned;
    for (std::string line; std::getline(file, line);) pinned.insert(line);
    const auto expect_pinned = [&pinned](const std::string& kind, const auto& sample) {
        const std::string line = kind + ' ' + boost::algorithm::hex_lower(encode(sample));
        EXPECT_TRUE(pinned.contains(line)) << "sample_bytes.txt lacks this line:\n" << line;
    };

    for (const auto& command : command_samples()) expect_pinned("entry", entry_sample(command));
    for (const auto& message : peer_samples()) expect_pinned("message", message);
    for (const auto& row : row_samples()) expect_pinned("row", row.second);
    for (const auto& outcome : outcome_samples()) {
        const statemachine::RowValue row = std::make_shared<const statemachine::RequestRecord>(
            statemachine::RequestRecord{.outcome = outcome});
        expect_pinned("outcome", row);
    }
    expect_pinned("globals", globals_sample());
    expect_pinned("hello", hello_sample());
    expect_pinned("farewell", Farewell{hello_sample(), Farewell::Why::set_back, "reason"});
    expect_pinned("log", paxos::LogEntry{{{9, {1}}, {"put"}}, true});
}

}  // namespace
}  // namespace gavel::proto
