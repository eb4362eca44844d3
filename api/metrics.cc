#include "api/metrics.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "api/access/ledger.h"
#include "api/process_use.h"
#include "api/resources/resources.h"
#include "api/router.h"

namespace gavel::api {
namespace {

// Every status Gavel answers with; 0 stands for any other.
constexpr std::array<unsigned, 31> known_statuses{
    200, 201, 202, 204, 301, 304, 400, 401, 403, 404, 405, 408, 409, 410, 412, 413,
    414, 415, 417, 421, 422, 429, 431, 500, 501, 503, 504, 505, 507, 100, 0};

std::size_t position_of(unsigned status) {
    const auto at = std::find(known_statuses.begin(), known_statuses.end() - 1, status);
    return static_cast<std::size_t>(at - known_statuses.begin());
}

// The text format of Prometheus, version 0.0.4.
class Samples {
public:
    void head(std::string_view name, std::string_view type, std::string_view help) {
        text_.append("# HELP ").append(name).append(" ").append(help).append("\n");
        text_.append("# TYPE ").append(name).append(" ").append(type).append("\n");
    }
    void sample(std::string_view name, std::string_view labels, std::string_view value) {
        text_.append(name);
        if (!labels.empty()) text_.append("{").append(labels).append("}");
        text_.append(" ").append(value).append("\n");
    }
    void one(std::string_view name, std::string_view type, std::string_view help,
             std::uint64_t value) {
        head(name, type, help);
        sample(name, "", std::to_string(value));
    }
    std::string take() { return std::move(text_); }

private:
    std::string text_;
};

void write_member(Samples& samples, const Status& status) {
    samples.one("gavel_applied_slot", "gauge", "Last slot executed here.", status.applied);
    samples.one("gavel_chosen_slot", "gauge", "Last slot of the chosen prefix.", status.chosen);
    samples.one("gavel_durable_applied_slot", "gauge", "Last slot whose state is on the disk.",
                status.durable_applied);
    samples.one("gavel_ballot_round", "gauge", "Round of the ballot followed.",
                status.ballot >> 16U);
    samples.one("gavel_leader_id", "gauge", "Member believed to lead; 0: none.", status.leader_id);
    samples.one("gavel_is_leader", "gauge", "Whether this member leads.",
                status.role == "leader" ? 1 : 0);
    samples.one("gavel_ready", "gauge", "Whether this member serves.", status.ready ? 1 : 0);
    samples.one("gavel_lacks_majority", "gauge", "Whether it hears too few voters for an election.",
                status.lacks_majority ? 1 : 0);
    samples.one("gavel_epoch", "gauge", "Number of the epoch that governs.", status.epoch);
    samples.one("gavel_format_level", "gauge", "Format level of the state.", status.format_level);
    samples.one("gavel_members", "gauge", "Members of the epoch, and of those to come.",
                status.members.size());
    samples.one("gavel_sessions", "gauge", "Live sessions.", status.sessions);
    samples.one("gavel_keys", "gauge", "Config keys.", status.keys);
    samples.one("gavel_key_bytes", "gauge", "Bytes of keys and values.", status.key_bytes);
    samples.one("gavel_lock_waiters", "gauge", "Clients that wait for a lock here.",
                status.waiting);
    samples.one("gavel_log_bytes", "gauge", "In use of the log environment.", status.log_bytes);
    samples.one("gavel_log_oldest_slot", "gauge", "The first that has not been cut.",
                status.log_oldest);
    samples.one("gavel_log_bytes_max", "gauge", "Its largest size.", status.log_bytes_max);
    samples.one("gavel_state_bytes", "gauge", "Of the rows of the state on the disk.",
                status.state_bytes);
    samples.one("gavel_state_bytes_max", "gauge", "Its largest size.", status.state_bytes_max);
    samples.one("gavel_volume_free_bytes", "gauge", "Free on the volume of the data directory.",
                status.volume_free_bytes);
    samples.one("gavel_state_memory_bytes", "gauge", "Estimated memory of the state.",
                status.state_memory_bytes);
    samples.one("gavel_state_memory_bytes_max", "gauge",
                "The estimate from which the state may not grow.", status.state_memory_bytes_max);
    samples.one("gavel_memory_limit_bytes", "gauge",
                "The memory limit that is closest to being reached.", status.memory_limit_bytes);
    samples.one("gavel_memory_used_bytes", "gauge", "Unreclaimable memory in use under that limit.",
                status.memory_used_bytes);
    samples.one("gavel_history_floor", "gauge", "Changes above this revision are kept.",
                status.history_floor);
    samples.one("gavel_idempotency_keys", "gauge", "That are remembered.", status.idempotency_keys);
    samples.one("gavel_idempotency_clients", "gauge", "Client ids of sequenced idempotency keys.",
                status.idempotency_clients);
    samples.one("gavel_versions", "gauge", "Old values of keys, and deletions, that are kept.",
                status.versions);
    samples.one("gavel_version_bytes", "gauge", "Their size, as it is bounded.",
                status.version_bytes);
    samples.one("gavel_versions_floor", "gauge",
                "Lists of keys as of a revision below it are not known any more.",
                status.versions_floor);
    samples.one("gavel_alarms", "gauge", "Alarms raised.", status.alarms.size());
    samples.one("gavel_elections_total", "counter", "Ballots tried.", status.elections);
    samples.one("gavel_commits_total", "counter", "Durable transactions of the log.",
                status.commits);
    samples.one("gavel_proposals_total", "counter", "Commands proposed here.", status.proposals);
    samples.one("gavel_reads_total", "counter", "Reads asked for here.", status.reads);
    samples.one("gavel_snapshots_sent_total", "counter", "Of the state, whole, to other members.",
                status.snapshots_sent);
    samples.one("gavel_snapshots_installed_total", "counter", "Of other members' state.",
                status.snapshots_installed);
    samples.one("gavel_snapshots_refused_total", "counter",
                "Of other members' state: damaged, or not what their hash says.",
                status.snapshots_refused);
    samples.one("gavel_snapshot_bytes_sent_total", "counter", "Of rows in snapshots.",
                status.snapshot_bytes_sent);
    samples.one("gavel_snapshot_bytes_received_total", "counter", "Of rows in snapshots.",
                status.snapshot_bytes_received);
    samples.head("gavel_paxos_messages_sent_total", "counter",
                 "To other members since the member began, by kind.");
    for (const auto& [kind, count] : status.messages_sent) {
        samples.sample("gavel_paxos_messages_sent_total", "kind=\"" + std::string(kind) + '"',
                       std::to_string(count));
    }
    samples.one("gavel_peer_messages_dropped_total", "counter",
                "For want of room in their queue or on the way to the disk.",
                status.messages_dropped);
}

std::string labels_of(std::size_t route) {
    const Route* found = route_at(route);
    if (found == nullptr) return R"(method="",route="none")";
    return "method=\"" + std::string(to_string(found->method)) + "\",route=\"" +
           (route > routes().size() ? "consul:" : "") + found->template_text() + '"';
}

void write_answers(Samples& samples, const Metrics& metrics) {
    samples.head("gavel_http_requests_total", "counter", "Requests answered.");
    for (const auto& [route, status, count] : metrics.answers()) {
        samples.sample("gavel_http_requests_total",
                       labels_of(route) + ",status=\"" + std::to_string(status) + '"',
                       std::to_string(count));
    }
}

void write_histogram(Samples& samples, const std::string& name, const std::string& labels,
                     const Histogram::Bounds& bounds, const Histogram::Reading& reading) {
    const std::string first_labels = (labels.empty() ? "" : labels + ',') + "le=\"";
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < reading.counts.size(); ++i) {
        sum += reading.counts[i];
        const auto bound =
            i == bounds.size() ? "+Inf" : std::to_string(static_cast<double>(bounds[i]) / 1e6);
        samples.sample(name + "_bucket", first_labels + bound + '"', std::to_string(sum));
    }
    samples.sample(name + "_sum", labels,
                   std::to_string(static_cast<double>(reading.nanoseconds) / 1e9));
    samples.sample(name + "_count", labels, std::to_string(sum));
}

// A route that nobody has used has no series.
void write_by_route(Samples& samples, const std::string& name, std::string_view help,
                    const Histogram::Bounds& bounds, const std::vector<Histogram>& histograms) {
    samples.head(name, "histogram", help);
    for (std::size_t route = 0; route < histograms.size(); ++route) {
        const Histogram::Reading reading = histograms[route].read();
        if (reading.counts != Histogram::Reading().counts)
            write_histogram(samples, name, labels_of(route), bounds, reading);
    }
}

void write_durations(Samples& samples, const Metrics& metrics) {
    const std::string all = "gavel_http_request_seconds";
    samples.head(all, "histogram", "From the whole request to its answer, waits included.");
    write_histogram(samples, all, "", Histogram::of_work, metrics.durations().read());
    write_by_route(samples, "gavel_http_route_seconds",
                   "The same by route, of requests that did not ask to wait.", Histogram::of_work,
                   metrics.work());
    write_by_route(samples, "gavel_http_wait_seconds",
                   "The same of those that asked to wait for a lock or a change.",
                   Histogram::of_waits, metrics.waits());
}

// By the names that Prometheus's client libraries give them.
void write_process(Samples& samples) {
    const auto process = use_of_this_process();
    if (!process) return;
    samples.head("process_cpu_seconds_total", "counter", "In user and system mode.");
    samples.sample("process_cpu_seconds_total", "", std::to_string(process->cpu_seconds));
    samples.one("process_resident_memory_bytes", "gauge", "In memory, mapped files included.",
                process->resident_bytes);
    samples.one("process_virtual_memory_bytes", "gauge", "Address space.", process->virtual_bytes);
    samples.one("process_start_time_seconds", "gauge", "Since 1970.", process->started_at);
    samples.one("process_open_fds", "gauge", "Open file descriptors.", process->open_files);
    samples.one("process_max_fds", "gauge", "Their limit.", process->open_files_max);
    samples.one("process_threads", "gauge", "Threads.", process->threads);
}

void write_http(Samples& samples, const Call& call) {
    const auto& metrics = call.services.metrics;
    write_answers(samples, metrics);
    write_durations(samples, metrics);
    samples.one("gavel_http_open_connections", "gauge", "Open connections.", metrics.connections);
    // OpenMetrics would take this name for that of the next family.
    samples.one("gavel_http_connections", "gauge", "The same as gavel_http_open_connections.",
                metrics.connections);
    samples.one("gavel_http_connections_total", "counter", "Connections accepted.",
                metrics.accepted);
    samples.one("gavel_http_connections_refused_total", "counter", "Connections over the limit.",
                metrics.refused);
    samples.one("gavel_http_received_bytes_total", "counter", "Bytes received.", metrics.bytes_in);
    samples.one("gavel_http_sent_bytes_total", "counter", "Bytes sent.", metrics.bytes_out);
    samples.one("gavel_http_waiting", "gauge", "Requests that wait for a lock or a change.",
                call.services.waits.taken());
    samples.one("gavel_http_answer_bytes", "gauge",
                "Of large answers that clients have not taken yet.", call.services.answers.held());
    samples.one("gavel_last_backup_timestamp_seconds", "gauge",
                "When this process last sent a whole backup; 0: never.", metrics.backup_ended_at);
    samples.one("gavel_http_watches", "gauge", "Event streams.", call.services.watches.taken());
    samples.head("gavel_http_watches_cut_total", "counter",
                 "Watchers cut with their position: their client took too little, or the member "
                 "could not follow.");
    samples.sample("gavel_http_watches_cut_total", "reason=\"client\"",
                   std::to_string(metrics.watches_cut));
    samples.sample("gavel_http_watches_cut_total", "reason=\"member\"",
                   std::to_string(metrics.watches_overrun));
}

void write_access(Samples& samples, const Call& call) {
    if (!call.pass.is_judged) return;
    const Ledger& ledger = call.services.ledger;
    samples.one("gavel_access_refusals_total", "counter",
                "Requests refused for their proof, rights or identity's limits.", ledger.refusals);
    samples.one("gavel_access_anonymous_requests_total", "counter",
                "Requests served without an identity, apart from probes.",
                ledger.anonymous_requests);
}

void write_tls(Samples& samples, const Call& call) {
    const auto& status = call.services.options.tls.status;
    if (!status) return;
    samples.one("gavel_tls_handshakes_total", "counter", "With clients.",
                call.services.metrics.handshakes);
    samples.one("gavel_tls_handshakes_failed_total", "counter", "With clients.",
                call.services.metrics.handshakes_failed);
    constexpr std::string_view name = "gavel_certificate_expires_seconds";
    samples.head(name, "gauge", "Until the first certificate in that option's file ends.");
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    const auto endings = status().certificates;
    for (const auto& ending : endings) {
        samples.sample(name, "option=\"" + ending.option + '"',
                       std::to_string((ending.ends - now).count()));
    }
    constexpr std::string_view due = "gavel_certificate_renewal_due";
    samples.head(due, "gauge", "Whether one in that file is so near its end that it has an alarm.");
    for (const auto& ending : endings)
        samples.sample(due, "option=\"" + ending.option + '"', ending.is_near ? "1" : "0");
}

}  // namespace

void Histogram::add(const Bounds& bounds, std::chrono::nanoseconds took) {
    const auto ns = static_cast<std::uint64_t>(std::max<std::int64_t>(took.count(), 0));
    const auto bucket = std::ranges::lower_bound(bounds, ns / 1'000) - bounds.begin();
    counts_[static_cast<std::size_t>(bucket)].fetch_add(1, std::memory_order_relaxed);
    nanoseconds_.fetch_add(ns, std::memory_order_relaxed);
}

Histogram::Reading Histogram::read() const {
    Reading reading{.nanoseconds = nanoseconds_};
    std::ranges::copy(counts_, reading.counts.begin());
    return reading;
}

Metrics::Metrics(std::size_t routes)
    : answers_(routes + 1), work_(routes + 1), waits_(routes + 1) {}

void Metrics::count(std::size_t route, unsigned status, std::chrono::nanoseconds took,
                    bool asked_to_wait) {
    route = std::min(route, answers_.size() - 1);
    answers_[route][position_of(status)].fetch_add(1, std::memory_order_relaxed);
    durations_.add(Histogram::of_work, took);
    if (asked_to_wait) {
        waits_[route].add(Histogram::of_waits, took);
    } else {
        work_[route].add(Histogram::of_work, took);
    }
}

std::vector<Metrics::Counted> Metrics::answers() const {
    std::vector<Counted> counted;
    for (std::size_t route = 0; route < answers_.size(); ++route) {
        for (std::size_t i = 0; i < statuses; ++i) {
            const auto count = answers_[route][i].load(std::memory_order_relaxed);
            if (count != 0) counted.push_back({route, known_statuses[i], count});
        }
    }
    return counted;
}

void get_metrics(const CallPtr& call) {
    with_status(call, [](const Call& back, const Status& status) {
        Samples samples;
        samples.head("gavel_build_info", "gauge", "Version of this member.");
        samples.sample("gavel_build_info", "version=\"" + status.version + '"', "1");
        write_member(samples, status);
        write_http(samples, back);
        write_tls(samples, back);
        write_access(samples, back);
        write_process(samples);
        Response response;
        response.add("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
        response.body = samples.take();
        return response;
    });
}

}  // namespace gavel::api
