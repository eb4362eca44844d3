// What RFC 9110 and RFC 9112 ask of a server. No other test pins an answer that departs from them.

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "api/server/server.h"
#include "tests/unit/api/fake_gateway.h"
#include "tests/unit/api/raw_client.h"

namespace gavel::api {
namespace {

struct RfcCase {
    std::string source{};
    std::string head{};  // Without Host and the empty line.
    int asked{};
    int departure{};  // The status that Gavel gives instead (docs/http-api.md); 0: none.
};

std::vector<RfcCase> rfc_cases() {
    const std::string reading = "GET /livez HTTP/1.1\r\n";
    const std::string writing = "PUT /v1/config/a HTTP/1.1\r\nContent-Length: 0\r\n";
    return {
        {"9110 2.5: a later minor version", "GET /livez HTTP/1.2\r\n", 200},
        {"9110 9.1: HEAD wherever GET is", "HEAD /livez HTTP/1.1\r\n", 200},
        {"9110 9.1: a method that the resource lacks", "DELETE /livez HTTP/1.1\r\n", 405},
        {"9110 9.1: an unknown method", "BREW /livez HTTP/1.1\r\n", 501},
        {"9110 10.1.1: an unknown expectation", reading + "Expect: more\r\n", 417},
        {"9110 13.1.1: If-Match of nothing", writing + "If-Match: *\r\n", 412},
        {"9110 13.2.2: both conditions", writing + "If-Match: *\r\nIf-None-Match: *\r\n", 412},
        {"9110 13.2.2: there, but not so", writing + "If-Match: *\r\nIf-None-Match: \"1\"\r\n", 412,
         400},
        {"9110 14.5: a partial PUT", writing + "Content-Range: bytes 0-0/2\r\n", 400},
        {"9110 15.6.6: another major version", "GET /livez HTTP/3.0\r\n", 505},
        {"9112 2.2: an empty line first", "\r\n" + reading, 200},
        {"9112 3: a long target", "GET /" + std::string(20'000, 'a') + " HTTP/1.1\r\n", 414},
        {"9112 3.2: two hosts", reading + "Host: localhost\r\n", 400},
        {"9112 3.2.2: an absolute target", "GET http://localhost/livez HTTP/1.1\r\n", 200},
        {"9112 3.2.2: its host counts", "GET http://evil.example/livez HTTP/1.1\r\n", 421},
        {"9110 4.2.1: no host in it", "GET http://:80/livez HTTP/1.1\r\n", 400},
        {"9110 4.2.4: a user in it", "GET http://a@localhost/livez HTTP/1.1\r\n", 400},
        {"9112 5.1: a blank before the colon", reading + "Name : value\r\n", 400},
        {"9112 5.2: a folded field", reading + "Name: one\r\n two\r\n", 400},
        {"9112 6.3: two lengths", writing + "Content-Length: 1\r\n", 400},
    };
}

TEST(Rfc, IsFollowedButForTheListedDepartures) {
    testing::FakeGateway gateway;
    Server server(gateway, {});
    const auto port = server.listen({{"127.0.0.1", 0}});
    ASSERT_TRUE(port);
    server.start();

    for (const auto& [source, head, asked, departure] : rfc_cases()) {
        testing::RawClient client(*port);
        client.send(head + "Host: localhost\r\n\r\n");
        const std::string status = std::to_string(departure != 0 ? departure : asked);
        EXPECT_THAT(client.read_until("\r\n"), ::testing::StartsWith("HTTP/1.1 " + status))
            << source;
    }
}

}  // namespace
}  // namespace gavel::api
