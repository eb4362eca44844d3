#include "base/str_append.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace gavel {
namespace {

TEST(Joined, StandsBehindWhatWasThere) {
    std::string text = "from ";

    append_joined(text, Numeral(0), std::string_view(), std::string(" to "), Numeral(UINT64_MAX),
                  ".");

    EXPECT_EQ(text, "from 0 to 18446744073709551615.");
}

}  // namespace
}  // namespace gavel
