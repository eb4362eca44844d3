#include "base/traceparent.h"

#include <gmock/gmock.h>

#include <string>

namespace gavel {
namespace {

const std::string trace_id(32, 'a');
const std::string ids = '-' + trace_id + "-0123456789abcdef-";

TEST(Traceparent, HasItsIdsAndTheFlagInTheLowestBit) {
    const std::string text = "00" + ids + "0b";

    const Traceparent trace = parse_traceparent(text).value_or(Traceparent{});

    EXPECT_EQ(trace.trace_id, trace_id);
    EXPECT_EQ(trace.parent_id, "0123456789abcdef");
    EXPECT_TRUE(trace.is_sampled);
    EXPECT_FALSE(parse_traceparent("00" + ids + "0a").value_or(trace).is_sampled);
    EXPECT_TRUE(parse_traceparent("01" + ids + "01-more"));
}

TEST(Traceparent, IsIgnoredWhenItIsNotValid) {
    for (const std::string& text :
         {std::string(), "00" + ids + "0", "00" + ids + "0A", "ff" + ids + "01",
          "00" + ids + "01-more", "01" + ids + "01-\r\nHost: a",
          "00-" + std::string(32, '0') + "-0123456789abcdef-01"})
        EXPECT_FALSE(parse_traceparent(text)) << text;
}

}  // namespace
}  // namespace gavel
