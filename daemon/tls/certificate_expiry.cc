#include "daemon/tls/certificate_expiry.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "api/durations.h"

namespace gavel::daemon {
namespace {

constexpr std::chrono::seconds expiry_notice = std::chrono::days(14);
// A file gets several alarms, so that an unused, expired certificate does not hide the next expiry.
constexpr int alarms_per_file_max = 4;

std::string format_date(tls::Date date) {
    return api::format_time(std::chrono::milliseconds(date.time_since_epoch()).count());
}

std::optional<Alarm> validity_alarm(tls::Validity validity, tls::Date now) {
    const auto at = [](AlarmCode code, tls::Date date) {
        return make_alarm(code, {{"time", format_date(date)}});
    };
    if (now > validity.ends) return at(AlarmCode::certificate_expired, validity.ends);
    if (now < validity.begins) return at(AlarmCode::certificate_not_yet_valid, validity.begins);
    if (is_expiring(validity, now)) return at(AlarmCode::certificate_expiring, validity.ends);
    return std::nullopt;
}

void add_file_expiry(const tls::File& file, std::vector<tls::Certificate> certificates,
                     tls::Date now, api::TlsStatus& status) {
    std::ranges::stable_sort(certificates, {}, [](const auto& one) { return one.validity().ends; });
    const tls::Certificate& first = certificates.front();
    const bool is_due = std::ranges::any_of(
        certificates, [now](const auto& one) { return is_expiring(one.validity(), now); });
    status.certificates.push_back(
        {file.option, file.path, first.subject(), first.validity().ends, is_due});
    for (int alarms = 0; const tls::Certificate& each : certificates) {
        auto alarm = validity_alarm(each.validity(), now);
        if (!alarm) continue;
        alarm->values.insert({{"subject", each.subject()}, {"file", describe_file(file)}});
        status.alarms.push_back(*std::move(alarm));
        if (++alarms == alarms_per_file_max) return;
    }
}

}  // namespace

bool is_expiring(tls::Validity validity, tls::Date now) {
    return validity.ends - now <= std::min(expiry_notice, (validity.ends - validity.begins) / 4);
}

void add_expiry_status(const tls::Credentials& credentials, tls::Date now, api::TlsStatus& status) {
    const tls::Setup& setup = credentials.setup;
    add_file_expiry(setup.certificate, credentials.key_pair->chain, now, status);
    if (!credentials.trust) return;
    add_file_expiry(setup.authorities, credentials.trust->authorities(), now, status);
    std::set<std::string> overdue;
    for (const tls::RevocationList& list : credentials.trust->lists()) {
        if (list.next_update().value_or(now) < now) overdue.insert(list.origin);
    }
    for (const std::string& file : overdue) {
        status.alarms.push_back(make_alarm(AlarmCode::crl_overdue, {{"file", file}}));
    }
}

}  // namespace gavel::daemon
