#include "bench/protobuf.h"

#include <gtest/gtest.h>

namespace gavel::bench {
namespace {

TEST(ProtoWriter, WritesTheWireFormat) {
    EXPECT_EQ(ProtoWriter{}.number(1, 150).bytes(2, "hi").message(), "\x08\x96\x01\x12\x02hi");
}

TEST(ProtoField, IsFoundAfterFieldsOfEveryWireType) {
    const std::string fixed = std::string("\x09") + "12345678" + "\x15" + "1234";
    const std::string message = fixed + ProtoWriter{}.bytes(3, "x").number(20, ~0ULL).message();

    EXPECT_EQ(find_field(message, 3).bytes, "x");
    EXPECT_EQ(find_field(message, 20).value, ~0ULL);
    EXPECT_EQ(find_field(message, 4).number, 0U);
}

TEST(ProtoField, IsNotReadFromATruncatedMessage) {
    for (std::string_view message : {"\x08", "\x08\x96", "\x12\x05hi", "\x09!"}) {
        EXPECT_FALSE(take_field(message));
    }
}

}  // namespace
}  // namespace gavel::bench
