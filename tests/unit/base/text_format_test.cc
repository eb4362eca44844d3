#include "base/text_format.h"

#include <gtest/gtest.h>

namespace gavel {
namespace {

TEST(TextFormat, OnlyACountOfOneIsSingular) {
    EXPECT_EQ(count_text(0, "key"), "0 keys");
    EXPECT_EQ(count_text(1, "key"), "1 key");
}

TEST(TextFormat, ATimeIsFormattedInUtc) {
    const std::chrono::sys_seconds time(std::chrono::seconds(86'461));
    EXPECT_EQ(format_utc(time, "%FT%TZ"), "1970-01-02T00:01:01Z");
}

TEST(TextFormat, ATimeIsParsedOnlyAsItIsFormatted) {
    constexpr const char* format = "%E4Y%m%dT%H%M%SZ";
    EXPECT_EQ(parse_utc("19700102T000101Z", format), UtcTime(std::chrono::seconds(86'461)));
    for (const char* text : {"", " 19700102T000101Z", "19700230T000101Z", "infinite-future"})
        EXPECT_FALSE(parse_utc(text, format).has_value()) << text;
}

TEST(TextFormat, SplittingAListTrimsItsEntriesAndKeepsEmptyOnes) {
    EXPECT_EQ(join_list(split_list(" a ,,b\n"), "|"), "a||b");
    EXPECT_TRUE(split_list("").empty());
}

TEST(TextFormat, AnIntegerMustBeTheWholeTextAndFitItsType) {
    EXPECT_EQ(parse_integer("65536").value_or(0), 65'536U);
    for (const char* text : {"", "1 ", "-1", "+1", "65536"})
        EXPECT_FALSE(parse_integer<std::uint16_t>(text).has_value()) << text;
}

}  // namespace
}  // namespace gavel
