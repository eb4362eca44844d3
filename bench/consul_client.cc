#include "bench/client.h"
#include "bench/http.h"

// This client uses Consul's keys and sessions. A lock is a key that a session has acquired, and
// there is no queue.
namespace gavel::bench {
namespace {

class ConsulClient final : public Client {
public:
    explicit ConsulClient(Setup setup)
        : setup_(std::move(setup)),
          host_(host_of(setup_.endpoint)),
          http_(setup_.io),
          value_(make_value(setup_.value_size)) {}

    void open(Done done) override {
        http_.open(setup_.endpoint, [done = std::move(done)](bool open) {
            done({open, open ? 200 : 0, 0});
        });
    }
    void close() override { http_.close(); }

    // Consul skips a write of an unchanged value, so each value is different.
    void put(std::uint64_t key, bool, Done done) override {
        const std::string serial = std::to_string(++serial_);
        if (value_.size() >= serial.size()) value_.replace(0, serial.size(), serial);
        send("PUT", target_of(key), value_, std::move(done));
    }
    void get(std::uint64_t key, bool linearizable, Done done) override {
        send("GET", target_of(key) + (linearizable ? "?raw&consistent" : "?raw&stale"), "",
             std::move(done));
    }

    void open_session(std::uint64_t lock, Done done) override {
        lock_ = "/v1/kv/bench-locks/" + setup_.run + "-" + std::to_string(lock);
        const std::string body =
            R"({"LockDelay":"0s","Checks":[],"TTL":")" + std::to_string(session_ttl_s) + R"(s"})";
        http_.request(HttpRequest("PUT", "/v1/session/create", host_, body).bytes(),
                      [this, done = std::move(done)](int status, std::string_view answer) {
                          session_ = json_field(answer, "ID");
                          done({status == 200, status, 0});
                      });
    }
    void end_session(Done done) override {
        send("PUT", "/v1/session/destroy/" + session_, "", std::move(done));
    }
    std::string session() const override { return session_; }
    void keep_alive(std::string_view session, Done done) override {
        send("PUT", "/v1/session/renew/" + std::string(session), "", std::move(done));
    }

    void lock(Done done) override {
        send("PUT", lock_ + "?acquire=" + session_, "", std::move(done));
    }
    void unlock(Done done) override {
        send("PUT", lock_ + "?release=" + session_, "", std::move(done));
    }
    void watch(Event, Done done) override { done({false, unsupported, 0}); }

private:
    static std::string target_of(std::uint64_t key) {
        return "/v1/kv/bench/" + std::to_string(key);
    }

    void send(std::string_view method, const std::string& target, std::string_view body,
              Done done) {
        http_.request(HttpRequest(method, target, host_, body).bytes(),
                      [done = std::move(done)](int status, std::string_view answer) {
                          const int result = status == 200 && answer == "false" ? 409 : status;
                          done({result == 200, result, 0});
                      });
    }

    Setup setup_;
    std::string host_;
    HttpConnection http_;
    std::string value_;
    std::uint64_t serial_{};
    std::string lock_;
    std::string session_;
};

}  // namespace

std::unique_ptr<Client> make_consul_client(Client::Setup setup) {
    return std::make_unique<ConsulClient>(std::move(setup));
}

}  // namespace gavel::bench
