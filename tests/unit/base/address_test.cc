#include "base/address.h"

#include <gtest/gtest.h>

namespace gavel {
namespace {

TEST(Address, IsWrittenAsItWasRead) {
    for (const char* text : {"n1:1", "127.0.0.1:65535", "[::1]:7500", "[fe80::1%lo]:7500",
                             "[fe80::1%25]:1", "[fe80::1%25251]:1"}) {
        const auto address = parse_address(text);
        ASSERT_TRUE(address) << text;
        EXPECT_EQ(to_string(*address), text);
    }
}

TEST(Address, IsInvalidWithAZeroByte) {
    using namespace std::string_view_literals;
    EXPECT_FALSE(parse_address("[::1\0anything]:7500"sv));
}

TEST(Address, RecognisesLoopbackAndWildcardsOfBothFamilies) {
    for (const char* host : {"localhost", "127.9.8.7", "::1"}) EXPECT_TRUE(is_loopback({host, 1}));
    for (const char* host : {"1.0.0.127", "127.example", "::"})
        EXPECT_FALSE(is_loopback({host, 1}));
    for (const char* host : {"0.0.0.0", "::", "0::0", "::ffff:0.0.0.0"})
        EXPECT_TRUE(is_wildcard({host, 1}));
    for (const char* host : {"0.0.0.1", "::1", "n0"}) EXPECT_FALSE(is_wildcard({host, 1}));
}

TEST(Address, ComparesWithoutCaseAndStaysAsItWasWritten) {
    const Address address = *parse_address("LocalHost:1");

    EXPECT_EQ(address, (Address{"localhost", 1}));
    EXPECT_NE(address, (Address{"localhost", 2}));
    EXPECT_TRUE(is_loopback(address));
    EXPECT_EQ(to_string(address), "LocalHost:1");
}

}  // namespace
}  // namespace gavel
