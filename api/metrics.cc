#include "api/metrics.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "alarms/catalogue.h"
#include "api/access/documents.h"
#include "api/access/limits.h"
#include "api/process_stats.h"
#include "api/resources/resources.h"
#include "api/resources/runs.h"
#include "api/router.h"
#include "statemachine/jobs/jobs.h"

namespace gavel::api {
namespace {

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
    // By the convention of Prometheus, the name says whether this is a counter.
    void one(std::string_view name, std::string_view help, std::uint64_t value) {
        head(name, name.ends_with("_total") ? "counter" : "gauge", help);
        sample(name, "", std::to_string(value));
    }
    void append(const Samples& other) { text_ += other.text_; }
    std::string take() { return std::move(text_); }

private:
    std::string text_;
};

void write_alarm_counts(Samples& samples, const core::Status& status) {
    std::map<std::pair<AlarmCode, AlarmSeverity>, std::size_t> counts;
    for (const Alarm& alarm : status.alarms) ++counts[{alarm.code, alarm.severity}];
    samples.head("gavel_alarm", "gauge",
                 "Number of active alarms on this member, by code and severity. A series is absent "
                 "while no such alarm is active.");
    for (const auto& [kind, count] : counts) {
        const std::string code(definition_of(kind.first).name);
        const std::string severity(severity_name(kind.second));
        samples.sample("gavel_alarm", "code=\"" + code + "\",severity=\"" + severity + '"',
                       std::to_string(count));
    }
}

void write_member(Samples& samples, const core::Status& status) {
    samples.one("gavel_applied_slot",
                "Last slot of the replicated log that this member has applied to its state.",
                status.applied_slot.number);
    samples.one(
        "gavel_revision",
        "Revision of the last command that this member has applied. A slot may hold several.",
        status.applied);
    samples.one("gavel_chosen_slot",
                "Last slot up to which this member knows that every slot of the replicated log is "
                "committed.",
                status.chosen_slot.number);
    samples.one("gavel_durable_applied_slot",
                "Last applied slot whose resulting state this member has written to disk.",
                status.durable_slot.number);
    samples.one("gavel_ballot_round",
                "Round number of the Paxos ballot that this member follows. It increases with "
                "leader elections.",
                status.ballot >> 16U);
    samples.one(
        "gavel_leader_id",
        "ID of the member that this member considers the leader, or 0 if it knows of no leader.",
        status.leader_id);
    samples.one("gavel_is_leader", "1 if this member is the leader, otherwise 0.",
                status.role == "leader" ? 1 : 0);
    samples.one("gavel_ready",
                "1 if this member is ready to serve requests, as reported by /readyz, otherwise 0.",
                status.ready ? 1 : 0);
    samples.one("gavel_lacks_majority",
                "1 if this member has lost quorum (it can reach no leader and too few voters to "
                "elect one), otherwise 0.",
                status.lacks_majority ? 1 : 0);
    samples.one("gavel_epoch", "Number of the membership configuration (epoch) that is in effect.",
                status.epoch);
    samples.one("gavel_format_level",
                "Format level of the replicated state. It increases when an upgrade is finalised.",
                status.format_level);
    samples.one("gavel_members",
                "Number of members in the current and pending membership configurations, including "
                "learners.",
                status.members.size());
    samples.one("gavel_sessions", "Number of active sessions in the cluster.", status.sessions);
    samples.one("gavel_keys", "Number of keys stored in the cluster.", status.keys);
    samples.one("gavel_key_bytes", "Total size of all keys and their current values, in bytes.",
                status.key_bytes);
    samples.one("gavel_lock_waiters",
                "Number of clients that are waiting for a lock on this member.", status.waiting);
    samples.one("gavel_log_bytes", "Space used by the replicated log on this member, in bytes.",
                status.log_bytes);
    samples.one("gavel_log_oldest_slot",
                "Oldest slot that this member still retains in its replicated log.",
                status.log_oldest);
    samples.one("gavel_log_bytes_max",
                "Maximum size of the replicated log on this member, in bytes.",
                status.log_bytes_max);
    samples.one("gavel_state_bytes",
                "Approximate size of the state on this member's disk, in bytes.",
                status.state_bytes);
    samples.one("gavel_state_bytes_max",
                "Configured size limit for the state on disk (--state-map-size), in bytes.",
                status.state_bytes_max);
    samples.one("gavel_volume_free_bytes",
                "Free disk space on the volume that holds the data directory, in bytes.",
                status.volume_free_bytes);
    samples.one("gavel_state_memory_bytes",
                "Estimated memory used by the state on this member, in bytes.",
                status.state_memory_bytes);
    samples.one("gavel_state_memory_bytes_max",
                "Limit for gavel_state_memory_bytes, in bytes. Above it, writes that grow the "
                "state are rejected.",
                status.state_memory_bytes_max);
    samples.one("gavel_memory_limit_bytes",
                "Size of the memory limit that this member is closest to reaching, in bytes.",
                status.memory_limit_bytes);
    samples.one("gavel_memory_used_bytes",
                "Unreclaimable memory that counts towards gavel_memory_limit_bytes, in bytes.",
                status.memory_used_bytes);
    samples.one("gavel_history_floor",
                "Revision after which all changes are retained for watches. A watch of a quiet "
                "prefix can resume from an earlier one.",
                status.history_floor);
    samples.one("gavel_idempotency_keys",
                "Number of plain (not sequenced) idempotency keys that the cluster retains.",
                status.idempotency_keys);
    samples.one("gavel_idempotency_clients",
                "Number of client IDs that the cluster retains for sequenced idempotency keys.",
                status.idempotency_clients);
    samples.one("gavel_versions", "Number of old values retained in the key history.",
                status.versions);
    samples.one("gavel_version_bytes",
                "Size of the key history as counted towards its limit, in bytes.",
                status.version_bytes);
    samples.one("gavel_versions_floor",
                "Revision from which the key history has every deletion. A quiet prefix can be "
                "listed at an earlier one.",
                status.versions_floor);
    samples.one("gavel_alarms", "Total number of active alarms on this member.",
                status.alarms.size());
    write_alarm_counts(samples, status);
    samples.one("gavel_elections_total",
                "Number of leader elections (Paxos ballots) that this member has started.",
                status.elections);
    samples.one(
        "gavel_commits_total",
        "Number of transactions that this member has durably written to its replicated log.",
        status.commits);
    samples.one("gavel_proposals_total", "Number of commands proposed on this member.",
                status.proposals);
    samples.one("gavel_reads_total", "Number of reads requested on this member.", status.reads);
    samples.one("gavel_snapshots_sent_total",
                "Number of complete state snapshots sent to other members.", status.snapshots_sent);
    samples.one("gavel_snapshots_installed_total",
                "Number of state snapshots received from other members and installed.",
                status.snapshots_installed);
    samples.one("gavel_snapshots_refused_total",
                "Number of state snapshots from other members that were rejected because they were "
                "corrupt or did not match their hash.",
                status.snapshots_refused);
    samples.one("gavel_snapshot_bytes_sent_total", "Bytes of snapshot data sent to other members.",
                status.snapshot_bytes_sent);
    samples.one("gavel_snapshot_bytes_received_total",
                "Bytes of snapshot data received from other members.",
                status.snapshot_bytes_received);
    samples.head("gavel_paxos_messages_sent_total", "counter",
                 "Number of Paxos messages sent to other members, by kind.");
    for (const auto& [kind, count] : status.messages_sent) {
        samples.sample("gavel_paxos_messages_sent_total", "kind=\"" + std::string(kind) + '"',
                       std::to_string(count));
    }
    samples.one("gavel_peer_messages_dropped_total",
                "Number of messages to or from other members that were dropped because a network "
                "or disk queue was full.",
                status.messages_dropped);
}

std::string labels_of(std::size_t route) {
    const Route* found = route_at(route);
    if (found == nullptr) return R"(method="",route="none")";
    return "method=\"" + std::string(to_string(found->method)) + "\",route=\"" +
           (route > routes().size() ? "consul:" : "") + found->template_text() + '"';
}

void write_answers(Samples& samples, const Metrics& metrics) {
    samples.head("gavel_http_requests_total", "counter",
                 "Number of HTTP requests completed, by method, route and status. Routes of the "
                 "Consul-compatible API start with 'consul:'.");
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
    samples.head(all, "histogram",
                 "Time from receiving a complete HTTP request to its response, in seconds, "
                 "including time spent waiting for a lock or a change.");
    write_histogram(samples, all, "", Histogram::of_work, metrics.durations().read());
    write_by_route(samples, "gavel_http_route_seconds",
                   "Latency of HTTP requests that did not ask to wait, in seconds, by method and "
                   "route. A stream is measured until its first byte.",
                   Histogram::of_work, metrics.work());
    write_by_route(samples, "gavel_http_wait_seconds",
                   "Duration of HTTP requests that asked to wait for a lock or a change, in "
                   "seconds, by method and route. Includes those that did not have to wait.",
                   Histogram::of_waits, metrics.waits());
}

// By the names that Prometheus's client libraries give them.
void write_process(Samples& samples) {
    const auto process = read_process_stats();
    if (!process) return;
    samples.head("process_cpu_seconds_total", "counter",
                 "Total user and system CPU time used by the process, in seconds.");
    samples.sample("process_cpu_seconds_total", "", std::to_string(process->cpu_seconds));
    samples.one("process_resident_memory_bytes",
                "Resident memory of the process, including memory-mapped files, in bytes.",
                process->resident_bytes);
    samples.one("process_virtual_memory_bytes", "Virtual address space of the process, in bytes.",
                process->virtual_bytes);
    samples.one("process_start_time_seconds",
                "Start time of the process, in seconds since the Unix epoch.", process->started_at);
    samples.one("process_open_fds", "Number of file descriptors that the process has open.",
                process->open_files);
    samples.one("process_max_fds", "Maximum number of file descriptors that the process can open.",
                process->open_files_max);
    samples.one("process_threads", "Number of threads in the process.", process->threads);
}

void write_http(Samples& samples, const Call& call) {
    const auto& metrics = call.services.metrics;
    write_answers(samples, metrics);
    write_durations(samples, metrics);
    samples.one("gavel_http_open_connections", "Number of open client connections.",
                metrics.connections);
    // OpenMetrics would take this name for that of the next family.
    samples.one("gavel_http_connections",
                "Number of open client connections. Prefer gavel_http_open_connections, because in "
                "OpenMetrics this name conflicts with gavel_http_connections_total.",
                metrics.connections);
    samples.one("gavel_http_connections_total", "Number of client connections accepted.",
                metrics.accepted);
    samples.one("gavel_http_connections_refused_total",
                "Number of client connections rejected because --max-connections was reached.",
                metrics.refused);
    samples.one("gavel_http_received_bytes_total", "Bytes received from clients.",
                metrics.bytes_in);
    samples.one("gavel_http_sent_bytes_total", "Bytes sent to clients.", metrics.bytes_out);
    samples.one("gavel_http_waiting",
                "Number of HTTP requests that are waiting for a lock or a change.",
                call.services.waits.taken());
    samples.one(
        "gavel_http_answer_bytes",
        "Bytes of large responses that are buffered because clients have not read them yet.",
        call.services.answers.held());
    samples.one("gavel_last_backup_timestamp_seconds",
                "Time at which a client last confirmed to this process that it had stored a "
                "backup, in seconds since the Unix epoch, or 0 if none has.",
                metrics.backup_ended_at);
    samples.one("gavel_http_watches", "Number of open event streams (watches).",
                call.services.watches.taken());
    samples.head(
        "gavel_http_watches_cut_total", "counter",
        "Number of watches that this member closed because they fell behind, by reason: 'client' "
        "if the client read too slowly, 'member' if the member could not keep up.");
    samples.sample("gavel_http_watches_cut_total", "reason=\"client\"",
                   std::to_string(metrics.watches_cut));
    samples.sample("gavel_http_watches_cut_total", "reason=\"member\"",
                   std::to_string(metrics.watches_overrun));
}

void write_access(Samples& samples, const Call& call) {
    if (!call.auth.is_enforced) return;
    const RateLimiter& rate_limiter = call.services.rate_limiter;
    samples.one("gavel_access_refusals_total",
                "Number of requests denied because of invalid credentials, missing permissions or "
                "an identity's limits. Present only when access control is enabled.",
                rate_limiter.refusals);
    samples.one("gavel_access_anonymous_requests_total",
                "Number of requests served without an identity, excluding health probes. Present "
                "only when access control is enabled.",
                rate_limiter.anonymous_requests);
}

std::vector<IdentityAccount> limited_accounts(const statemachine::Machine& state) {
    std::vector<IdentityAccount> accounts;
    for (const auto& [id, rights] : state.access()->rights) {
        if (rights->allowance() != statemachine::Allowance{})
            accounts.push_back(account_of(state, rights));
    }
    return accounts;
}

// Holds what the metrics need from the replicated state.
struct StateSample {
    std::vector<IdentityAccount> accounts{};
    std::vector<JobView> jobs{};  // Limits::jobs bounds their number.
    std::size_t job_count{};      // This includes the jobs that the caller may not read.
    std::size_t expiring_keys{};
};

// This runs on the core thread.
StateSample sample_state(const statemachine::Machine& state, const Call& call) {
    return {.accounts = limited_accounts(state),
            .jobs = readable_jobs(state, call, "", "", state.jobs().size()),
            .job_count = state.jobs().size(),
            .expiring_keys = state.expiring_key_count()};
}

void write_jobs(Samples& samples, const StateSample& state) {
    samples.one("gavel_jobs",
                "Number of locks that have records of runs. The gavel_job_* metrics cover only "
                "those that the caller may read.",
                state.job_count);
    std::vector<std::string> labels;
    labels.reserve(state.jobs.size());
    // A name has no control characters, so JSON escapes it as Prometheus does.
    for (const JobView& view : state.jobs)
        labels.push_back("lock=" + JsonWriter().text(view.job->lock).take());
    const auto gauge = [&](std::string_view name, std::string_view help, auto value_of) {
        samples.head(name, "gauge", help);
        for (std::size_t i = 0; i < labels.size(); ++i)
            samples.sample(name, labels[i], std::to_string(value_of(state.jobs[i])));
    };
    gauge("gavel_job_last_success_timestamp_seconds",
          "Time at which a run of the job last succeeded, in seconds since the Unix epoch, or 0 if "
          "none has.",
          [](const JobView& view) { return view.job->succeeded_at / 1'000; });
    gauge("gavel_job_period_seconds",
          "Period in which the job is expected to run once, in seconds, or 0 if it has none.",
          [](const JobView& view) { return view.job->every / 1'000; });
    gauge("gavel_job_overdue",
          "1 if the job has a period and has not succeeded for 1.5 periods by the cluster's clock, "
          "otherwise 0.",
          [](const JobView& view) { return view.is_overdue() ? 1 : 0; });
    gauge("gavel_job_consecutive_failures",
          "Number of runs of the job that have failed or were interrupted since its last success.",
          [](const JobView& view) { return view.job->failures; });
    gauge("gavel_job_running_seconds",
          "Time since the start of the job's current run, in seconds, or 0 if it is not running.",
          [](const JobView& view) -> std::int64_t {
              if (view.runs.empty() || view.runs[0]->state != statemachine::RunState::running)
                  return 0;
              return std::max<std::int64_t>(view.now - view.runs[0]->started_at, 0) / 1'000;
          });
}

void write_identities(Samples& samples, const Call& call,
                      const std::vector<IdentityAccount>& accounts) {
    if (!call.auth.is_enforced) return;
    constexpr std::string_view limit = "gavel_identity_limit";
    constexpr std::string_view usage = "gavel_identity_usage";
    Samples uses;
    samples.head(limit, "gauge",
                 "Limit in effect for an identity, by resource. Present only when access control "
                 "is enabled, for the limits that are set.");
    uses.head(
        usage, "gauge",
        "An identity's use of a resource; streams and registrations are those on this member. "
        "Present only when access control is enabled, for the limits that are set, except rate.");
    for (const IdentityAccount& account : accounts) {
        for (const ResourceUse& use : resource_uses(call.services, account)) {
            if (use.limit == 0) continue;
            const std::string labels = "identity=\"" + account.rights->identity().name +
                                       "\",resource=\"" + std::string(use.resource) + '"';
            samples.sample(limit, labels, std::to_string(use.limit));
            if (use.used) uses.sample(usage, labels, std::to_string(*use.used));
        }
    }
    samples.append(uses);
}

void write_tls(Samples& samples, const Call& call) {
    const auto& status = call.services.options.tls.status;
    if (!status) return;
    samples.one("gavel_tls_handshakes_total",
                "Number of TLS handshakes with clients. Present only when TLS is configured.",
                call.services.metrics.handshakes);
    samples.one(
        "gavel_tls_handshakes_failed_total",
        "Number of failed TLS handshakes with clients. Present only when TLS is configured.",
        call.services.metrics.handshakes_failed);
    constexpr std::string_view name = "gavel_certificate_expires_seconds";
    samples.head(name, "gauge",
                 "Seconds until the earliest expiry of a certificate in a file, by the option that "
                 "names the file. Present only when TLS is configured.");
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    const auto endings = status().certificates;
    for (const auto& ending : endings) {
        samples.sample(name, "option=\"" + ending.option + '"',
                       std::to_string((ending.ends - now).count()));
    }
    constexpr std::string_view due = "gavel_certificate_renewal_due";
    samples.head(
        due, "gauge",
        "1 if a certificate in a file is close enough to expiry to raise an alarm, otherwise 0, by "
        "the option that names the file. Present only when TLS is configured.");
    for (const auto& ending : endings)
        samples.sample(due, "option=\"" + ending.option + '"', ending.is_expiring ? "1" : "0");
}

void respond_with_metrics(const CallPtr& call, StateSample state) {
    with_status(call, [state = std::move(state)](const Call& back, const core::Status& status) {
        Samples samples;
        samples.head(
            "gavel_build_info", "gauge",
            "Always 1. The version label holds the version of gaveld that this member runs.");
        samples.sample("gavel_build_info", "version=\"" + status.version + '"', "1");
        write_member(samples, status);
        samples.one("gavel_keys_with_ttl", "Number of keys that have a TTL of their own.",
                    state.expiring_keys);
        write_jobs(samples, state);
        write_http(samples, back);
        write_tls(samples, back);
        write_access(samples, back);
        write_identities(samples, back, state.accounts);
        write_process(samples);
        Response response;
        response.add("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
        response.body = samples.take();
        return response;
    });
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
    answers_[route][index_of_status(status)].fetch_add(1, std::memory_order_relaxed);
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
        for (std::size_t i = 0; i < http_statuses.size(); ++i) {
            const auto count = answers_[route][i].load(std::memory_order_relaxed);
            if (count != 0) counted.push_back({route, http_statuses[i].code, count});
        }
    }
    return counted;
}

void get_metrics(const CallPtr& call) {
    // A member that cannot read its state still reports the other metrics.
    query(
        call, {.stale = true, .timeout = call->services.options.request_timeout},
        [call](const statemachine::Machine& state) { return sample_state(state, *call); },
        [](const CallPtr& back, const StateSample& state, std::uint64_t) {
            respond_with_metrics(back, state);
        },
        [](const CallPtr& back, core::Failure) { respond_with_metrics(back, {}); });
}

}  // namespace gavel::api
