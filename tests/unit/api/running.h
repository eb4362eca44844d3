#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <string>
#include <thread>

#include "api/server/server.h"
#include "tests/unit/api/fake_gateway.h"
#include "tests/unit/api/raw_client.h"

// A server on a free port of loopback, and requests to it.
namespace gavel::api::testing {

struct Running {
    explicit Running(ServerOptions options = {}) : server(gateway, std::move(options)) {
        const auto bound = server.listen({{"127.0.0.1", 0}});
        EXPECT_TRUE(bound);
        port = bound ? *bound : std::uint16_t{0};
        server.start();
    }
    RawClient client() { return RawClient(port); }

    FakeGateway gateway{};
    Server server;
    std::uint16_t port{};
};

inline bool eventually(const std::function<bool()>& holds) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (!holds()) {
        if (std::chrono::steady_clock::now() > deadline) return false;
        std::this_thread::sleep_for(std::chrono::milliseconds(2));  // poll
    }
    return true;
}

inline std::string get(const std::string& target, const std::string& fields = "") {
    return "GET " + target + " HTTP/1.1\r\nHost: localhost\r\n" + fields + "\r\n";
}
inline std::string put(const std::string& target, const std::string& body,
                       const std::string& fields = "") {
    return "PUT " + target +
           " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + std::to_string(body.size()) +
           "\r\n" + fields + "\r\n" + body;
}

inline std::string metric(Running& running, const std::string& name) {
    const auto page = running.client().ask(get("/metrics"));
    const auto at = page.find("\n" + name + " ");
    if (at == std::string::npos) return "";
    const auto start = at + name.size() + 2;
    return page.substr(start, page.find('\n', start) - start);
}

}  // namespace gavel::api::testing
