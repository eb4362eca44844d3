#include "bench/arguments.h"

#include <CLI/CLI.hpp>
#include <boost/asio/ip/address.hpp>
#include <cstdlib>
#include <fstream>

#include "base/address.h"
#include "bench/scenario.h"

namespace gavel::bench {

namespace {

// As they were typed, before they have a type.
struct Typed {
    std::vector<std::string> endpoints{"127.0.0.1:7400"};
    double duration_s{5}, warmup_s{1}, kill_after_s{1}, session_ttl_s{15};
    double lock_interval_s{10};
    std::string idempotency{"sequenced"};
    std::string authorization_file{};
    tls::Setup tls{{"--cert"}, {"--cert-key"}, {"--ca"}};
};

const std::map<std::string, KeyMode> key_modes{
    {"sequenced", KeyMode::sequenced}, {"plain", KeyMode::plain}, {"none", KeyMode::none}};

// HOST:PORT or http://HOST:PORT, the host an address: names are not looked up.
Endpoint parse_endpoint(std::string text) {
    const std::string given = text;
    if (text.starts_with("http://")) text.erase(0, 7);
    while (text.ends_with('/')) text.pop_back();
    if (const auto parsed = parse_address(text)) {
        boost::system::error_code error;
        const std::string host = parsed->host == "localhost" ? "127.0.0.1" : parsed->host;
        const auto address = boost::asio::ip::make_address(host, error);
        if (!error) return {{address, parsed->port}};
    }
    throw CLI::ValidationError("not an endpoint (ADDRESS:PORT): " + given);
}

void add_what_to_run(CLI::App& app, Options& options, Typed& typed) {
    const auto is_scenario = [](const std::string& name) {
        if (find_scenario(name) != nullptr) return std::string{};
        std::string known;
        for (const auto& scenario : scenarios()) known += std::string{" "} + scenario.name;
        return "no scenario " + name + "; there are:" + known;
    };
    app.add_option("scenario,--scenario", options.scenarios, "which, in this order")
        ->delimiter(',')
        ->required()
        ->check(is_scenario);
    app.add_option("--backend", options.backend, "what is under load")
        ->check(CLI::IsMember({"gavel", "etcd", "zookeeper"}))
        ->capture_default_str();
    app.add_option("--endpoint", typed.endpoints,
                   "ADDRESS:PORT, repeatable; clients are spread over all")
        ->delimiter(',')
        ->capture_default_str();
    auto* ca = app.add_option("--ca", typed.tls.authorities.path, "speak TLS, and trust these CAs");
    app.add_option("--cert", typed.tls.certificate.path, "the certificate to show")->needs(ca);
    app.add_option("--cert-key", typed.tls.key.path, "its key")->needs(ca);
    app.add_option("--authorization-file", typed.authorization_file,
                   "its first line is that field of each request")
        ->check(CLI::ExistingFile);
    app.add_option("-c,--clients", options.clients,
                   "list: a run with each; default: the scenario's")
        ->delimiter(',')
        ->check(CLI::Range(1, 100'000));
    app.add_option("--rate", options.rate,
                   "operations offered per second over all clients, each at its time; default: as\n"
                   "fast as they are answered")
        ->check(CLI::Range(1, 10'000'000));
    app.add_option("--threads", options.threads, "of the load generator")
        ->check(CLI::Range(1, 64))
        ->capture_default_str();
    app.add_option("--idempotency", typed.idempotency,
                   "the idempotency keys of writes to Gavel; its clients send sequenced ones")
        ->check(CLI::IsMember(key_modes))
        ->capture_default_str();
    app.add_flag("--shared-session", options.shared_session,
                 "a client of Gavel takes all its locks in one session; default: each lock has\n"
                 "its own, as in the client libraries");
    app.add_flag("--watched", options.watched, "one more client watches all keys during the load");
    app.add_flag("--json", options.json, "instead of the table");
}

void add_how_much(CLI::App& app, Options& options, Typed& typed) {
    const auto as_seconds =
        CLI::AsNumberWithUnit(std::map<std::string, double>{{"ms", 0.001}, {"s", 1}, {"m", 60}},
                              CLI::AsNumberWithUnit::CASE_SENSITIVE, "DURATION");
    app.add_option("--duration", typed.duration_s, "of one run, as 5s or 500ms")
        ->transform(as_seconds)
        ->capture_default_str();
    app.add_option("--warmup", typed.warmup_s, "before it, not counted")
        ->transform(as_seconds)
        ->capture_default_str();
    app.add_option("--value-size", options.value_size, "bytes")
        ->check(CLI::Range(1, 1 << 20))
        ->capture_default_str();
    app.add_option("--keys", options.keys, "how many")
        ->check(CLI::Range(1, 100'000'000))
        ->capture_default_str();
    app.add_option("--seed", options.seed, "of the order of keys")->capture_default_str();
    app.add_flag("!--no-prepare", options.prepare, "put and get: the keys are there already");
    app.add_option("--session-ttl", typed.session_ttl_s, "a third of it is between keep-alives")
        ->transform(as_seconds)
        ->capture_default_str();
    app.add_option("--kill-pid", options.kill_pid, "failover: killed with -9")
        ->check(CLI::PositiveNumber);
    app.add_flag("--kill-stops", options.kill_stops,
                 "failover: stopped instead, so that it hangs and its ports do not refuse");
    app.add_option("--kill-after", typed.kill_after_s, "failover: when")
        ->transform(as_seconds)
        ->capture_default_str();
    app.add_flag("--move-on", options.move_on,
                 "failover: a writer tries the next endpoint after a failure or a timeout");
    app.add_option("--lock-interval", typed.lock_interval_s, "fleet: between two locks of a client")
        ->transform(as_seconds)
        ->check(CLI::Range(0.001, 3'600.0))
        ->capture_default_str();
    app.add_option("--watchers", options.watchers,
                   "fleet: watchers of a key that changes each second")
        ->check(CLI::Range(0, 100'000))
        ->capture_default_str();
    app.add_option("--writers", options.writers, "fleet: writers at full speed in the middle third")
        ->check(CLI::Range(0, 10'000))
        ->capture_default_str();
}

void convert(const Typed& typed, Options& options) {
    const auto ms = [](double seconds) {
        return std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000));
    };
    options.duration = ms(typed.duration_s);
    options.warmup = ms(typed.warmup_s);
    options.kill_after = ms(typed.kill_after_s);
    options.session_ttl = ms(typed.session_ttl_s);
    options.lock_interval = ms(typed.lock_interval_s);
    options.idempotency = key_modes.at(typed.idempotency);
    std::string authorization;
    std::getline(std::ifstream(typed.authorization_file), authorization);
    if (authorization.ends_with('\r')) authorization.pop_back();
    for (const auto& endpoint : typed.endpoints) {
        options.endpoints.push_back(parse_endpoint(endpoint));
        options.endpoints.back().authorization = authorization;
    }
    const bool has_tls = !typed.tls.authorities.path.empty();
    if (options.backend != "gavel" && (has_tls || !authorization.empty())) {
        throw CLI::ValidationError("--ca and --authorization-file need --backend gavel");
    }
    if (!has_tls) return;
    const auto keyring = tls::Keyring::open({.setup = typed.tls});
    if (!keyring) throw CLI::ValidationError(keyring.error().what);
    for (Endpoint& endpoint : options.endpoints) endpoint.keyring = *keyring;
}

}  // namespace

Arguments parse_arguments(int argc, char** argv) {
    Arguments arguments;
    Typed typed;
    CLI::App app{
        "Load on a cluster of gaveld, or of a peer to compare with.\n"
        "Scenarios: put, get, get-stale, lock, handoff, shared, semaphore, transact, get-past,\n"
        "ephemeral, watch, fill, fleet, failover."};
    add_what_to_run(app, arguments.options, typed);
    add_how_much(app, arguments.options, typed);
    try {
        app.parse(argc, argv);
        convert(typed, arguments.options);
        arguments.runs = true;
    } catch (const CLI::ParseError& error) {
        arguments.exit_code = app.exit(error) == 0 ? 0 : 2;
    }
    return arguments;
}

}  // namespace gavel::bench
