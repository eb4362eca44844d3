#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "api/http.h"
#include "api/options.h"
#include "base/prng.h"
#include "statemachine/machine.h"

namespace gavel {

struct DrawnRequest {
    api::Request request{};
    bool fits = true;  // This is set if no value exceeds its limit.
    bool is_at_socket = false;
    bool speaks_consul = false;
};

// Generates random write requests of every kind, with values at their limits, just below them or,
// rarely, just above. It also generates the commands that members propose themselves.
class RequestGenerator {
public:
    explicit RequestGenerator(std::uint64_t seed) : prng_(seed) {}

    DrawnRequest next(const statemachine::Machine& state);
    statemachine::Command internal_command(const statemachine::Machine& state);

private:
    std::uint64_t around(std::uint64_t least, std::uint64_t most);
    std::string text(std::size_t most);
    std::string name(char kind);
    std::string metadata();
    std::string duration(std::chrono::milliseconds least, std::chrono::milliseconds most);
    std::string key_ttl();
    std::string host_and_port();
    std::string session(const statemachine::Machine& state);
    void add_header(std::string_view name, std::string value);
    void add_note();
    void add_guard(const statemachine::Machine& state);
    void add_condition(const statemachine::Machine& state);
    std::size_t key_name_size(std::size_t least);
    std::string mode_and_limit();

    void open_session();
    void end_session(const statemachine::Machine& state);
    void acquire(const statemachine::Machine& state);
    void acquire_several(const statemachine::Machine& state);
    void release(const statemachine::Machine& state);
    void put_key(const statemachine::Machine& state);
    void delete_key(const statemachine::Machine& state);
    void transact(const statemachine::Machine& state);
    void roll_back(const statemachine::Machine& state);
    void change_tree();
    void run_job(const statemachine::Machine& state);
    void set_schema(const statemachine::Machine& state);
    void set_quota();
    void change_members(const statemachine::Machine& state);
    void change_access(const statemachine::Machine& state);
    void set_issuer();
    void consul_request(const statemachine::Machine& state);
    std::string condition(const statemachine::Machine& state);
    std::string operation(const std::string& key, bool must_write);

    Prng prng_;
    api::ServerOptions options_{};
    DrawnRequest drawn_{};
    bool has_long_names_ = false;
    bool has_key_ttls_ = false;
    std::uint64_t added_members_ = 0;
};

}  // namespace gavel
