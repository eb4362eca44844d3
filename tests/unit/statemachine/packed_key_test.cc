#include "statemachine/keys/packed_key.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "statemachine/limits.h"

namespace gavel::statemachine {
namespace {

KeyValue key_with_every_field() {
    return {.key = std::string(key_name_bytes_max, 'k'),
            .value = "value",
            .content_type = "text/plain",
            .author = "deploy",
            .created = 1,
            .modified = 2,
            .version = 3,
            .modified_at = 4,
            .session = 5,
            .reason = "release",
            .deleted_before = 6,
            .schema = 7,
            .identity = "app"};
}

PackedKey::Owned pack(const KeyValue& value, LabelCache& labels) {
    return PackedKey::create(key_view_of(value), value.value, labels);
}

TEST(PackedKey, ReturnsEveryFieldAndSharesTheValue) {
    LabelCache labels;
    const KeyValue value = key_with_every_field();

    const auto key = pack(value, labels);

    EXPECT_EQ(*key->copy(), value);
    EXPECT_EQ(key->copy()->value.view().data(), value.value.view().data());
    EXPECT_EQ(key->bytes(), key_name_bytes_max + 5);
}

TEST(PackedKey, HasANameOfAnySizeWithAndWithoutATtl) {
    LabelCache labels;
    for (std::string name; name.size() <= key_name_bytes_max;
         name += static_cast<char>(name.size())) {
        for (const KeyValue& value :
             {KeyValue{.key = name}, KeyValue{.key = name, .ttl = 8, .expires_at = 9}})
            ASSERT_EQ(*pack(value, labels)->copy(), value);
    }
}

// The changed labels map to the same entry of the cache.
TEST(PackedKey, AChangeOfOneLabelReachesNoOtherKeyAndNoEarlierCopy) {
    const std::vector<std::function<void(KeyValue&)>> changes{
        [](KeyValue& key) { key.content_type = "TEXT/plain"; },
        [](KeyValue& key) { key.author = "Deploy"; },
        [](KeyValue& key) { key.reason = "Release"; },
        [](KeyValue& key) { key.identity = "App"; },
        [](KeyValue& key) { key.session += 64; },
        [](KeyValue& key) { key.deleted_before += 64; },
        [](KeyValue& key) { key.schema += 64; }};
    for (const auto& change : changes) {
        LabelCache labels;
        const KeyValue before = key_with_every_field();
        const auto one = pack(before, labels);
        const auto other = pack(before, labels);
        const Ptr<KeyValue> earlier = one->copy();
        KeyValue after = before;
        change(after);

        one->set(key_view_of(after), after.value, labels);

        EXPECT_EQ(*one->copy(), after);
        EXPECT_EQ(*other->copy(), before);
        EXPECT_EQ(*earlier, before);
    }
}

}  // namespace
}  // namespace gavel::statemachine
