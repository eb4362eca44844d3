#include "daemon/node/backup.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <fstream>

#include "proto/codec.h"
#include "statemachine/rows/row_hash.h"
#include "tests/unit/core/old_reader.h"

namespace gavel::daemon {
namespace {

using statemachine::Machine;
using statemachine::Table;
using testing::HasSubstr;

// A state's rows, two in each piece.
class Rows final : public core::SnapshotReader {
public:
    explicit Rows(const Machine& state) : rows_(state.rows()), globals_(state.globals()) {}
    Rows(std::vector<statemachine::Row> rows, statemachine::Globals globals)
        : rows_(std::move(rows)), globals_(std::move(globals)) {}

    std::uint64_t applied() const override { return globals_.slot.number; }
    statemachine::Revision revision() const override { return globals_.revision(); }
    statemachine::FormatLevel level() const override { return globals_.level; }
    std::optional<proto::SnapshotChunk> read(const statemachine::RowKey& after) override {
        proto::SnapshotChunk chunk{.applied = applied(), .after = after, .globals = {}};
        auto at = rows_.begin();
        while (at != rows_.end() && !(after < at->key)) ++at;
        for (; at != rows_.end() && chunk.rows.size() < 2; ++at) {
            chunk.rows.push_back({at->key, proto::encode(at->value)});
        }
        if (at == rows_.end()) core::complete(chunk, globals_);
        return chunk;
    }

private:
    std::vector<statemachine::Row> rows_;
    statemachine::Globals globals_;
};

class BackupOfAMember : public testing::Test {
protected:
    BackupOfAMember() {
        for (std::uint64_t slot = 1; slot <= 7; ++slot) {
            state_.apply(Slot{slot},
                         {{2, 1, slot},
                          1'700'000'000'000,
                          {},
                          statemachine::PutKey{
                              "k" + std::to_string(slot), Bytes("v"), "text/plain", {}, {}}});
        }
        file_ = testing::TempDir() + "backup" + std::to_string(::getpid());
    }
    ~BackupOfAMember() override { ::unlink(file_.c_str()); }

    static BackupHeader header() {
        return {.format_level = statemachine::first_level,
                .cluster_id = "c1",
                .alpha = 64,
                .member = 2,
                .name = "n2",
                .applied = 7};
    }
    std::string write(const BackupHeader& header) {
        return write(header, std::make_unique<Rows>(state_));
    }
    std::string write(const BackupHeader& header, std::unique_ptr<core::SnapshotReader> reader) {
        BackupWriter writer(std::move(reader), header);
        std::string bytes;
        for (pieces_ = 0;;) {
            const auto piece = writer.next();
            ++pieces_;
            if (!piece) return bytes;
            bytes += piece->bytes;
            if (piece->last) break;
        }
        EXPECT_FALSE(writer.next()) << "it has ended";
        return bytes;
    }
    Result<Backup, ConfigError> read(const std::string& bytes) {
        std::ofstream(file_, std::ios::binary) << bytes;
        return read_backup(file_);
    }
    BackupHeader after_rules_and_a_lock() {
        const auto apply = [this](statemachine::Command command) {
            const auto slot = state_.revision() + 1;
            state_.apply(Slot{slot}, {{2, 1, slot}, 1'700'000'000'000, {}, std::move(command)});
        };
        apply(statemachine::SetSchema{.prefix = "k", .text = "true"});
        apply(statemachine::SetSchema{.prefix = "l", .text = "true"});
        apply(statemachine::SetQuota{.prefix = "k", .bounds = {.keys = 9}});
        apply(statemachine::AcquireLock{.name = "l", .details = {"{}"}, .ttl = 15'000});
        auto latest = header();
        latest.applied = state_.revision();
        return latest;
    }
    std::string trouble(const std::string& bytes) {
        const auto backup = read(bytes);
        return backup ? "" : backup.error().what;
    }

    Machine state_{{}, 64, {{.id = 2, .name = "n2", .peer_address = "127.0.0.1:7500"}}};
    std::string file_;
    int pieces_ = 0;
};

TEST_F(BackupOfAMember, EndsOnlyIfItsRowsAreThoseOfItsState) {
    const auto latest = after_rules_and_a_lock();
    const auto trouble_with = [&](std::vector<statemachine::Row> rows) {
        auto stored = std::make_unique<Rows>(std::move(rows), state_.globals());
        return trouble(write(latest, std::make_unique<CheckedSnapshot>(std::move(stored))));
    };
    auto lacking = state_.rows();
    lacking.erase(lacking.begin() + 3);
    auto stale = state_.rows();
    std::swap(stale[3].value, stale[4].value);
    auto disordered = state_.rows();
    std::swap(disordered[2], disordered[3]);

    EXPECT_EQ(trouble_with(state_.rows()), "");
    for (const auto& rows : {lacking, stale, disordered}) {
        EXPECT_THAT(trouble_with(rows), HasSubstr("its end marker is missing"));
    }
}

TEST_F(BackupOfAMember, IsReadBackToTheSameState) {
    const auto backup = read(write(header()));

    ASSERT_TRUE(backup) << backup.error().what;
    EXPECT_GT(pieces_, 3);
    EXPECT_EQ(backup->header, header());
    EXPECT_EQ(backup->state.hash(), state_.hash());
    EXPECT_EQ(backup->state.revision(), 7U);
    EXPECT_EQ(backup->state.globals(), state_.globals());
    ASSERT_NE(backup->state.key("k3"), nullptr);
    EXPECT_EQ(backup->state.key("k3")->value.view(), "v");
}

TEST_F(BackupOfAMember, IsReadBackThoughItHasItsTablesInTheOldOrder) {
    const BackupHeader latest = after_rules_and_a_lock();

    // Without a cut, and with those after which all holders come again.
    for (const Table cut_in : {Table{}, Table::schemas, Table::quotas}) {
        const auto backup = read(write(latest, std::make_unique<core::OldReader>(state_, cut_in)));

        ASSERT_TRUE(backup) << backup.error().what;
        EXPECT_EQ(backup->state.hash(), state_.hash());
        EXPECT_EQ(backup->state.lock("l")->holder_count, 1U);
        EXPECT_EQ(backup->state.schemas().size(), 2U);
        EXPECT_FALSE(backup->without_rules);
    }
}

TEST_F(BackupOfAMember, IsReadBackThoughAnOlderMemberLeftOutSchemasAndQuotas) {
    const BackupHeader latest = after_rules_and_a_lock();

    const auto backup =
        read(write(latest, std::make_unique<core::OldReader>(state_, Table::holders)));

    ASSERT_TRUE(backup) << backup.error().what;
    EXPECT_TRUE(backup->without_rules);
    EXPECT_EQ(backup->hash, state_.hash()) << "as the member said";
    EXPECT_EQ(backup->state.key_count(), state_.key_count());
    EXPECT_EQ(backup->state.lock("l")->holder_count, 1U);
    EXPECT_TRUE(backup->state.schemas().empty());
    backup->state.check_invariants();
}

TEST_F(BackupOfAMember, IsRefusedWhenItIsCutOrDamaged) {
    const std::string whole = write(header());

    for (std::size_t length = 0; length < whole.size(); length += 13) {
        EXPECT_NE(trouble(whole.substr(0, length)), "") << length;
    }
    for (std::size_t at = 0; at < whole.size(); at += 7) {
        std::string damaged = whole;
        damaged[at] = static_cast<char>(damaged[at] ^ 0x10);
        EXPECT_NE(trouble(damaged), "") << at;
    }
    EXPECT_THAT(trouble("{}"), HasSubstr("not a Gavel backup"));
    EXPECT_THAT(read_backup("/nowhere/file").error().what, HasSubstr("No such file"));
}

TEST_F(BackupOfAMember, IsRefusedWhenItIsNotWhatItsHashSays) {
    // Well framed, but one row short: only the hash of the state tells.
    class OneShort final : public core::SnapshotReader {
    public:
        explicit OneShort(const Machine& state) : rows_(state), applied_(state.revision()) {}
        std::uint64_t applied() const override { return applied_; }
        statemachine::Revision revision() const override { return applied_; }
        statemachine::FormatLevel level() const override { return rows_.level(); }
        std::optional<proto::SnapshotChunk> read(const statemachine::RowKey& after) override {
            auto chunk = rows_.read(after);
            if (after == statemachine::RowKey{}) chunk->rows.erase(chunk->rows.begin());
            return chunk;
        }

    private:
        Rows rows_;
        std::uint64_t applied_;
    };
    BackupWriter writer(std::make_unique<OneShort>(state_), header());
    std::string bytes;
    for (auto piece = writer.next(); piece; piece = writer.next()) bytes += piece->bytes;
    EXPECT_THAT(trouble(bytes), HasSubstr("does not match its hash"));

    auto newer = header();
    newer.format_level = statemachine::newest_level + 1;
    EXPECT_THAT(trouble(write(newer)), HasSubstr("format level"));
    auto elsewhere = header();
    elsewhere.applied = 8;
    EXPECT_THAT(trouble(write(elsewhere)), HasSubstr("hash"));
}

// What it says of itself is shown on terminals, and becomes the name of a member.
TEST_F(BackupOfAMember, IsRefusedWhenItsHeadIsNotOneOfAMember) {
    for (const char* name : {"", "a b", "n1=h:1,n2", "n\x1b]0;x"}) {
        auto changed = header();
        changed.name = name;
        EXPECT_NE(trouble(write(changed)), "") << name;
    }
    for (const char* id : {"", "c1; reboot", "\x1b]0;x", "C1"}) {
        auto changed = header();
        changed.cluster_id = id;
        EXPECT_NE(trouble(write(changed)), "") << id;
    }
}

TEST_F(BackupOfAMember, GivesNothingMoreOnceItIsClosed) {
    BackupWriter writer(std::make_unique<Rows>(state_), header());
    EXPECT_TRUE(writer.next());
    writer.close();
    EXPECT_FALSE(writer.next());
}

}  // namespace
}  // namespace gavel::daemon
