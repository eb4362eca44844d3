// A checksum shows only that an entry is corrupt. The corrupt part may be its key.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <fstream>

#include "persistence/failure.h"
#include "persistence/lmdb/record.h"
#include "persistence/log/log_store.h"
#include "persistence/state/state_store.h"
#include "persistence/survivor.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel::persistence {
namespace {

using paxos::AcceptRecord;
using paxos::ChosenRecord;
using paxos::Record;
using paxos::Slot;
using testing::ElementsAre;
using testing::ExitedWithCode;
using testing::HasSubstr;

constexpr paxos::Ballot accepted_at{.round = 3, .member = {1}};

class LogWithGaps : public testing::Test {
protected:
    Result<LogStore, StorageError> open() const {
        return LogStore::open({data, small_map}, sample_identity());
    }
    std::string open_error() const {
        const auto opened = open();
        return opened ? "" : opened.error().what;
    }

    static constexpr std::uint64_t base = 0x1234'5678'9A00;
    static constexpr std::array<std::uint64_t, 6> offsets{1, 2, 3, 6, 7, 11};

    void SetUp() override {
        LogStore log = open().value();
        log.cut({base});
        std::vector<Record> records;
        for (const std::uint64_t offset : offsets) {
            const std::string value = "value " + std::to_string(offset) + '.';
            // One entry is large enough to be split into pieces.
            const std::string filling(offset == 7 ? 6'000 : 0, 'v');
            records.emplace_back(AcceptRecord{{base + offset}, {accepted_at, {value + filling}}});
        }
        log.commit(records);
    }

    void corrupt_key(std::uint64_t offset, std::uint64_t bits) const {
        const auto at = file_bytes(log_file).find(packed(base + offset));
        ASSERT_NE(at, std::string::npos);
        write_key(at, (base + offset) ^ bits);
    }

    // Overwrites the key in place, as a disk fault would.
    void write_key(std::size_t at, std::uint64_t slot) const {
        std::fstream file(log_file, std::ios::in | std::ios::out | std::ios::binary);
        file.seekp(static_cast<std::streamoff>(at)) << packed(slot);
    }

    // Adds entries until the table has a branch page, and raises a key in that page. Returns a slot
    // that is now hidden.
    Slot grow_and_corrupt_branch(LogStore& log) const {
        std::vector<Record> records;
        for (std::uint64_t slot = base + 12; slot <= base + 40; ++slot) {
            records.emplace_back(ChosenRecord{{slot}, {std::string(1'000, 'v')}});
        }
        log.commit(records);
        log.settle({base + 40});
        constexpr std::size_t page = 4'096;
        constexpr std::size_t flags = 10;  // This is an offset in the page header.
        const std::string bytes = file_bytes(log_file);
        for (std::size_t at = 2 * page; at < bytes.size(); at += page) {
            const bool is_branch = bytes[at + flags] == 1;
            for (std::uint64_t slot = base + 20; is_branch && slot < base + 30; ++slot) {
                const auto within = bytes.substr(at, page).find(packed(slot));
                if (within == std::string::npos) continue;
                EXPECT_FALSE(log.is_damaged({slot + 1}));
                write_key(at + within, slot + 2);
                return {slot + 1};
            }
        }
        ADD_FAILURE() << "the table has no branch page";
        return {};
    }

    ScratchFolder folder;
    std::filesystem::path data = folder.path() / "data";
    std::filesystem::path log_file = data / "log" / "data.mdb";
};

TEST_F(LogWithGaps, IsRefusedWhicheverBitOfAKeyIsCorrupt) {
    const std::string intact = file_bytes(log_file);
    for (const std::uint64_t offset : offsets) {
        for (int bit = 0; bit < 64; ++bit) {
            corrupt_key(offset, std::uint64_t{1} << bit);
            ASSERT_THAT(open_error(), HasSubstr("index key of a log entry"))
                << offset << ", bit " << bit;
            write_file(log_file, intact);
        }
    }
    EXPECT_EQ(open_error(), "");
}

TEST_F(LogWithGaps, IsRefusedWhenItsLastKeyLeadsFarAhead) {
    corrupt_key(11, 0x0101'0000'0000'0000);

    EXPECT_THAT(open_error(), HasSubstr("index key of a log entry"));
}

// New pieces would otherwise reuse the numbers of existing ones.
TEST_F(LogWithGaps, IsRefusedWhenTheKeyOfItsLastPieceIsTooLow) {
    const std::string node =
        std::string("\x08\0", 2) + packed(2);  // A node has the key's length, followed by the key.
    const auto at = file_bytes(log_file).find(node + "vvv");
    ASSERT_NE(at, std::string::npos);
    write_key(at + 2, 0);

    EXPECT_THAT(open_error(), HasSubstr("index key of a log entry"));
}

TEST_F(LogWithGaps, IsUnusableForARecoveryIfAKeyIsCorrupt) {
    {
        const StateStore state = StateStore::open({data, sample_identity(), small_map}).value();
    }
    corrupt_key(11, 1);

    const auto log = Survivor::open(data).value().read_log(std::nullopt);

    ASSERT_FALSE(log);
    EXPECT_THAT(log.error().what, HasSubstr("index key of a log entry"));
}

TEST_F(LogWithGaps, OpensWhenOnlyValuesAreCorrupt) {
    for (const char* value : {"value 1.", "value 6.", "value 7.", "value 11."}) {
        ASSERT_GT(flip(log_file, value), 0U);
    }

    EXPECT_THAT(open().value().recover({base}).value().faulty,
                ElementsAre(Slot{base + 1}, Slot{base + 6}, Slot{base + 7}, Slot{base + 11}));
}

TEST_F(LogWithGaps, ExitsIfACorruptKeyBlocksATruncation) {
    const auto truncate_after_corruption = [this] {
        LogStore log = open().value();
        corrupt_key(2, std::uint64_t{1} << 50);
        log.cut({base + 7});
    };

    EXPECT_EXIT(truncate_after_corruption(), ExitedWithCode(storage_exit_code),
                "failed to truncate.*rejoin it");
}

TEST_F(LogWithGaps, ReportsAnUnsearchableEntryAsCorruptAndIsRefusedAfterwards) {
    {
        LogStore log = open().value();
        const Slot hidden = grow_and_corrupt_branch(log);

        EXPECT_TRUE(log.is_damaged(hidden)) << "or a peer that needs it waits forever";
    }

    EXPECT_THAT(open_error(), HasSubstr("index key of a log entry"));
}

}  // namespace
}  // namespace gavel::persistence
