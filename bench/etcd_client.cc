#include <charconv>

#include "bench/client.h"
#include "bench/grpc.h"
#include "bench/protobuf.h"

// This client uses etcd's gRPC API. The field numbers are those of its packages etcdserverpb,
// mvccpb and v3lockpb.
namespace gavel::bench {

namespace {

constexpr std::size_t etcd_key_digits = 9;

std::string etcd_key(std::uint64_t key) {
    const std::string digits = std::to_string(key);
    return "bench/" + std::string(etcd_key_digits - std::min(etcd_key_digits, digits.size()), '0') +
           digits;
}

Answer etcd_answer(std::optional<int> status, std::uint64_t mark) {
    if (!status) return {false, 0, 0};
    return {*status == 0, *status == 0 ? 200 : -*status, mark};
}

class EtcdClient final : public Client {
public:
    explicit EtcdClient(Setup setup)
        : setup_(std::move(setup)), grpc_(setup_.io), value_(make_value(setup_.value_size)) {}

    void open(Done done) override {
        grpc_.open(setup_.endpoint,
                   [done = std::move(done)](bool open) { done({open, open ? 200 : 0, 0}); });
    }
    void close() override { grpc_.close(); }

    void put(std::uint64_t key, bool, Done done) override {
        call("/etcdserverpb.KV/Put", put_request(key), std::move(done));
    }

    void get(std::uint64_t key, bool linearizable, Done done) override {
        ProtoWriter request;
        request.bytes(1, etcd_key(key));
        if (!linearizable) request.number(7, 1);  // Field 7 is `serializable`.
        call("/etcdserverpb.KV/Range", request, std::move(done));
    }

    void open_session(std::uint64_t lock, Done done) override {
        lock_name_ = "bench-locks/" + setup_.run + "-" + std::to_string(lock);
        call("/etcdserverpb.Lease/LeaseGrant", ProtoWriter{}.number(1, session_ttl_s),
             std::move(done),
             [this](std::string_view response) { lease_ = find_field(response, 2).value; });
    }

    void end_session(Done done) override {
        call("/etcdserverpb.Lease/LeaseRevoke", ProtoWriter{}.number(1, lease_), std::move(done));
    }

    std::string session() const override { return std::to_string(lease_); }

    void keep_alive(std::string_view session, Done done) override {
        std::uint64_t lease = 0;
        std::from_chars(session.data(), session.data() + session.size(), lease);
        call("/etcdserverpb.Lease/LeaseKeepAlive", ProtoWriter{}.number(1, lease), std::move(done));
    }

    void lock(Done done) override {
        call("/v3lockpb.Lock/Lock", ProtoWriter{}.bytes(1, lock_name_).number(2, lease_),
             std::move(done),
             [this](std::string_view response) { held_ = find_field(response, 2).bytes; });
    }

    void unlock(Done done) override {
        call("/v3lockpb.Lock/Unlock", ProtoWriter{}.bytes(1, held_), std::move(done));
    }

    void transact(std::uint64_t first_key, std::uint64_t keys, Done done) override {
        ProtoWriter request;
        for (std::uint64_t i = 0; i < keys; ++i) {
            // The outer field is `success`, and the inner one is `request_put`.
            request.bytes(2,
                          ProtoWriter{}.bytes(2, put_request(first_key + i).message()).message());
        }
        call("/etcdserverpb.KV/Txn", request, std::move(done));
    }

    void watch(Event event, Done done) override {
        ProtoWriter create;
        create.bytes(1, "bench/").bytes(2, "bench0");
        done_ = std::move(done);
        grpc_.stream(
            "/etcdserverpb.Watch/Watch", ProtoWriter{}.bytes(1, create.message()).message(),
            [this, event = std::move(event)](std::string_view response) {
                on_watch_response(response, event);
            },
            [this](std::optional<int> status, auto) { done_({false, -status.value_or(0), 0}); });
    }

private:
    ProtoWriter put_request(std::uint64_t key) {
        const std::string serial = std::to_string(++serial_);
        if (serial.size() <= value_.size()) value_.replace(0, serial.size(), serial);
        ProtoWriter request;
        request.bytes(1, etcd_key(key)).bytes(2, value_);
        return request;
    }

    void on_watch_response(std::string_view response, const Event& event) {
        constexpr std::uint32_t created = 3, canceled = 4, events = 11, kv = 2, mod_revision = 3;
        if (find_field(response, canceled).value != 0) return done_({false, 0, 0});
        while (const auto field = take_field(response)) {
            if (field->number == created) done_({true, 200, 0});
            if (field->number != events) continue;
            event(find_field(find_field(field->bytes, kv).bytes, mod_revision).value);
        }
    }

    template <class Read = void (*)(std::string_view)>
    void call(
        std::string_view method, const ProtoWriter& request, Done done,
        Read read = [](std::string_view) {}) {
        done_ = std::move(done);
        grpc_.call(method, request.message(),
                   [this, read](std::optional<int> status, std::string_view response) {
                       constexpr std::uint32_t header = 1, revision = 3;
                       read(response);
                       const auto mark = find_field(find_field(response, header).bytes, revision);
                       std::exchange(done_, nullptr)(etcd_answer(status, mark.value));
                   });
    }

    Setup setup_;
    GrpcConnection grpc_;
    std::string value_;
    std::uint64_t serial_{};
    std::string lock_name_;
    std::uint64_t lease_{};
    std::string held_;  // An unlock deletes this key, which represents the lock.
    Done done_;
};

}  // namespace

std::unique_ptr<Client> make_etcd_client(Client::Setup setup) {
    return std::make_unique<EtcdClient>(std::move(setup));
}

}  // namespace gavel::bench
