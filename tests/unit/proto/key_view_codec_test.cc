#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>

#include "statemachine/rows/row_hash.h"
#include "statemachine/rows/rows.h"
#include "tests/unit/proto/samples.h"

namespace gavel::proto {
namespace {

using statemachine::KeyValue;
using SharedKey = statemachine::Ptr<KeyValue>;

// Returns a key in which each field is absent, short or of the maximum length.
SharedKey any_key(Prng& prng) {
    const auto text = [&prng](std::size_t longest) {
        const std::uint64_t kind = prng.below(8);
        const std::uint64_t size = kind < 2 ? 0 : kind == 2 ? longest : prng.below(9);
        return std::string(size, static_cast<char>(prng.below(256)));
    };
    const auto number = [&prng] {
        return prng.below(4) == 0 ? 0 : prng.below(UINT64_MAX) >> prng.below(64);
    };
    return std::make_shared<const KeyValue>(
        KeyValue{.key = text(statemachine::key_name_bytes_max),
                 .value = text(300),
                 .content_type = text(statemachine::label_bytes_max),
                 .author = text(statemachine::label_bytes_max),
                 .created = number(),
                 .modified = number(),
                 .version = number(),
                 .modified_at = static_cast<std::int64_t>(number()),
                 .session = number(),
                 .reason = text(statemachine::label_bytes_max),
                 .deleted_before = number(),
                 .schema = number(),
                 .identity = text(statemachine::access_name_bytes_max),
                 .ttl = static_cast<std::int64_t>(number() % statemachine::key_ttl_ms_max),
                 .expires_at = static_cast<std::int64_t>(number() >> 1U)});
}

TEST(KeyViewCodec, ReadsEveryKeyThatIsWrittenWithTheHashOfItsRow) {
    Prng prng(1);
    for (int i = 0; i < 10'000; ++i) {
        const SharedKey key = any_key(prng);
        const std::string bytes = encode(statemachine::RowValue(key));

        const auto view = view_key_row(bytes).value_or(statemachine::KeyView{});

        ASSERT_EQ(view, key_view_of(*key)) << i;
        ASSERT_EQ(row_hash(view), row_hash(statemachine::key_row(key->key), key)) << i;
    }
}

TEST(KeyViewCodec, AcceptsNothingThatDecodesDifferentlyAsARow) {
    Prng prng(2);
    int taken = 0;
    for (int i = 0; i < 100'000; ++i) {
        const std::string bytes = damaged(encode(statemachine::RowValue(any_key(prng))), prng);

        const auto view = view_key_row(bytes);

        if (!view) continue;
        ++taken;
        const auto row = decode_row(statemachine::Table::keys, bytes);
        ASSERT_TRUE(row.has_value()) << i;
        ASSERT_EQ(*view, key_view_of(*std::get<SharedKey>(*row))) << i;
    }
    EXPECT_GT(taken, 1'000);
    EXPECT_LT(taken, 99'000);
}

TEST(KeyViewCodec, ReadsFieldsInAnyOrder) {
    EXPECT_EQ(view_key_row("\x30\x02\x28\x01"),
              (statemachine::KeyView{.created = 1, .modified = 2}));
}

TEST(KeyViewCodec, RejectsNonCanonicalEncodings) {
    using namespace std::string_literals;
    EXPECT_TRUE(view_key_row("\x28\x01"s));
    EXPECT_FALSE(view_key_row("\x28\x00"s)) << "a default";
    EXPECT_FALSE(view_key_row("\x28\x81\x00"s)) << "a padded number";
    EXPECT_FALSE(view_key_row("\x28\x01\x28\x01"s)) << "a field twice";
    EXPECT_FALSE(view_key_row("\x28" + std::string(9, '\xff') + "\x02")) << "more than 64 bits";
    EXPECT_FALSE(view_key_row("\x6a\x40" + std::string(64, 'i'))) << "a long identity";
}

}  // namespace
}  // namespace gavel::proto
