#include "cli/client/endpoint.h"

#include <gmock/gmock.h>

#include "base/hex.h"
#include "cli/client/credentials.h"
#include "cli/command_failure.h"

namespace gavel::cli {
namespace {

using testing::ElementsAre;

TEST(Endpoint, IsReadWithAndWithoutSchemeAndPort) {
    EXPECT_EQ(*parse_endpoint("http://127.0.0.1:7401"), (Endpoint{"127.0.0.1", "7401"}));
    EXPECT_EQ(*parse_endpoint("http://web-1:80/"), (Endpoint{"web-1", "80"}));
    EXPECT_EQ(*parse_endpoint("localhost"), (Endpoint{"localhost", "7400"}));
    EXPECT_EQ(*parse_endpoint("http://[::1]:9"), (Endpoint{"::1", "9"}));
    EXPECT_EQ(parse_endpoint("http://[::1]:9")->url(), "http://[::1]:9");
    EXPECT_EQ(*parse_endpoint("[fe80::7%lo]"), (Endpoint{"fe80::7%lo", "7400"}));
    EXPECT_EQ(*parse_endpoint("[fe80::7%25lo]"), (Endpoint{"fe80::7%lo", "7400"}));
}

TEST(Endpoint, HasACaseInsensitiveScheme) {
    EXPECT_EQ(parse_endpoint("HTTP://a:1", true)->url(), "http://a:1");
    EXPECT_EQ(parse_endpoint("Https://a:1")->url(), "https://a:1");
    EXPECT_EQ(parse_endpoint("UNIX:/Run/a")->url(), "unix:/Run/a");
}

TEST(Endpoint, IsASocketByItsAbsolutePath) {
    for (const char* text : {"unix:/run/a", "unix:///run/a", "unix:////run/a"}) {
        EXPECT_EQ(parse_endpoint(text, true)->url(), "unix:/run/a");
        EXPECT_FALSE(parse_endpoint(text, true)->is_secure);
    }
    EXPECT_NE(*parse_endpoint("unix:/a"), *parse_endpoint("unix:/b"));
    EXPECT_FALSE(parse_endpoint("unix:/a")->is_at(*parse_endpoint("localhost")));
    EXPECT_EQ(*parse_endpoint("unix:7401/"), (Endpoint{"unix", "7401"}));
    EXPECT_TRUE(parse_endpoint("unix:/" + std::string(106, 'a')));
    EXPECT_FALSE(parse_endpoint("unix:/" + std::string(107, 'a')));
    EXPECT_FALSE(parse_endpoint("unix://run/a"));
    EXPECT_FALSE(parse_endpoint("unix:run/a"));
}

TEST(Endpoint, RefusesOtherSchemesPathsAndBadPorts) {
    for (const char* text : {"", "ftp://a:1", "http://", "a:b", "a:", "a:70000", "a/b", "[::1",
                             "http://u@h:1", "a b", "[[0]:5"}) {
        EXPECT_FALSE(parse_endpoint(text)) << text;
    }
}

TEST(Endpoint, ComesFromAListOrElseIsTheDefault) {
    const auto listed = [](const char* list) {
        return choose_endpoints(split_endpoints(list), {});
    };
    EXPECT_THAT(listed("c:3,http://d:4,"), ElementsAre(Endpoint{"c", "3"}, Endpoint{"d", "4"}));
    EXPECT_THAT(listed(" http://c:3, http://d:4\r"),
                ElementsAre(Endpoint{"c", "3"}, Endpoint{"d", "4"}));
    EXPECT_THAT(listed(""), ElementsAre(Endpoint{"127.0.0.1", "7400"}));
    EXPECT_THROW(listed("c:3,ftp://d"), CommandFailure);
}

TEST(Endpoint, EncodesNamesSoThatTheyAreOnePathAgain) {
    EXPECT_EQ(percent_encode("app/web 1/ü?#%"), "app/web%201/%C3%BC%3F%23%25");
    EXPECT_EQ(percent_encode("a&b=c+d"), "a%26b%3Dc%2Bd");
}

}  // namespace
}  // namespace gavel::cli
