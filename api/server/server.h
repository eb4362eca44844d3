#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "api/options.h"
#include "base/address.h"
#include "base/result.h"
#include "core/gateway.h"

namespace gavel::api {

// The HTTP side of a member: listeners and the HTTP threads. docs/http-api.md tells what it serves.
//
// The Gateway must outlive it, and may answer late: callbacks that come after stop() go nowhere.
class Server {
public:
    Server(core::Gateway& gateway, ServerOptions options);
    ~Server();  // Stops, without waiting for what is under way.
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    enum class Api : std::uint8_t { gavel, consul };  // See docs/consul.md.

    // Listens on these numeric addresses, before start(); port 0 picks a free one. Gives the port.
    Result<std::uint16_t, ConfigError> listen(const std::vector<Address>& addresses,
                                              Api api = Api::gavel);
    // Listens on a Unix socket, too, before start(). Its file goes when the server stops. With the
    // Consul API, only the user and the group of the process may connect.
    Result<void, ConfigError> listen_at(const std::string& path, Api api = Api::gavel);
    // Starts to accept and to answer.
    void start();
    // Closes idle connections, gives watchers their position, answers waiting requests, and waits
    // for the others to finish, but no longer than `bound`. Until then it goes on to accept, so
    // that whoever asks if the member is ready is told that it is not.
    void stop(std::chrono::milliseconds bound);

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace gavel::api
