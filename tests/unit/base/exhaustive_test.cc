#include "base/exhaustive.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

namespace gavel {
namespace {

struct None {};
struct Pair {
    int first{}, second{};
};
struct Mixed {
    Pair pair{};
    None none{};
    std::optional<Pair> maybe{};
    std::variant<int, std::string> either{};
    std::string text{};
};

TEST(FieldsOf, CountsEachFieldOnceWhateverItHolds) {
    EXPECT_EQ(fields_of<None>, 0U);
    EXPECT_EQ(fields_of<Pair>, 2U);
    EXPECT_EQ(fields_of<Mixed>, 5U);
}

enum class Level : std::uint8_t { v1, v2 };

TEST(LastEnumerator, IsTheOneThatNoneFollows) {
    EXPECT_FALSE(is_last_enumerator<Level::v1>);
    EXPECT_TRUE(is_last_enumerator<Level::v2>);
}

}  // namespace
}  // namespace gavel
