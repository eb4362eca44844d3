#include "base/utf8.h"

#include <gtest/gtest.h>

namespace gavel {
namespace {

TEST(Utf8, ReadsBackEveryCodePointAndRefusesSurrogates) {
    for (char32_t point = 0; point <= 0x10FFFF; ++point) {
        std::string text;
        append_utf8(text, point);
        const bool surrogate = point >= 0xD800 && point <= 0xDFFF;
        std::size_t at = 0;

        ASSERT_EQ(utf8_length(text), surrogate ? 0 : text.size());
        ASSERT_EQ(next_code_point(text, at), point);
        ASSERT_EQ(count_characters(text), 1U);
        ASSERT_EQ(begins_with_control(text), point < 0x20 || (point >= 0x7F && point <= 0x9F));
    }
}

TEST(Utf8, RejectsTruncatedOverlongAndOutOfRangeSequences) {
    for (const char* text : {"\x80", "\xC3", "\xE2\x82", "\xF0\x9F\x94", "\xC0\xAF", "\xE0\x9F\xBF",
                             "\xF0\x8F\xBF\xBF", "\xF4\x90\x80\x80", "\xF5\x80\x80\x80", "\xC2x"}) {
        EXPECT_FALSE(valid_utf8(text)) << text;
        EXPECT_FALSE(begins_with_control(text)) << text;
    }
}

}  // namespace
}  // namespace gavel
