#include "daemon/logging/request_log.h"

#include "base/traceparent.h"
#include "daemon/logging/log.h"

namespace gavel::daemon {

void log_request(bool logs_traces, const api::AccessRecord& request) {
    if (!logs_traces && log::level() > log::Level::debug) return;
    const Traceparent trace = parse_traceparent(request.traceparent).value_or(Traceparent{});
    const auto level = logs_traces && trace.is_sampled ? log::Level::info : log::Level::debug;
    if (level < log::level()) return;
    log::write_at(level, log::request,
                  {{"method", request.method},
                   {"target", request.target},
                   {"status", request.status},
                   {"took_us", request.took.count()},
                   {"revision", request.revision},
                   {"request_id", request.request_id},
                   {"traceparent", request.traceparent},
                   {"trace_id", trace.trace_id},
                   {"parent_id", trace.parent_id}});
}

}  // namespace gavel::daemon
