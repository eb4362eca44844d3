#include "base/hex.h"

#include <gtest/gtest.h>

namespace gavel {
namespace {

TEST(Hex, HasTheRequestedNumberOfDigits) {
    EXPECT_EQ(hex(0xABC), "0000000000000abc");
    EXPECT_EQ(hex(0xABC, 2), "bc");
}

TEST(Hex, IsReadInEitherCaseAndWithNothingAroundIt) {
    EXPECT_EQ(parse_hex("FFFFffffFFFFffff"), ~std::uint64_t{0});
    for (const char* text : {"", "0x1", "-1", "+1", " 1", "1g", "00000000000000001"}) {
        EXPECT_EQ(parse_hex(text), std::nullopt) << text;
    }
}

TEST(Hex, RecognisesTheDigitsThatItWrites) {
    for (int byte = 0; byte < 256; ++byte) {
        const char c = static_cast<char>(byte);
        const bool is_digit = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
        EXPECT_EQ(is_lower_hex(std::string{'0', c, 'f'}), is_digit) << byte;
    }
}

}  // namespace
}  // namespace gavel
