#include "base/str_append.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace gavel {
namespace {

TEST(StrAppend, AppendsAllPiecesToTheExistingText) {
    std::string text = "from ";

    str_append(text, 0, std::string_view(), std::string(" to "), UINT64_MAX, ".");

    EXPECT_EQ(text, "from 0 to 18446744073709551615.");
}

}  // namespace
}  // namespace gavel
