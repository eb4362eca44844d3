#pragma once

#include <chrono>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "api/call.h"

// These functions decide which requests are audited, and build their records.
namespace gavel::api {

// Returns the audit event for an authorised request, or an empty text if it is not audited.
std::string_view audit_event_of(const Call& call);
// A keep-alive does not count as a write.
bool is_keep_alive(const Route& route);
bool is_forced_release(const Call& call);
// Lists the first few keys and locks that a command changes.
std::string audit_subject_of(const statemachine::Permissions& needs);

// Writes the audit records of one connection and counts its denied and anonymous requests. The
// connection owns it and uses it only on its HTTP thread.
class ConnectionAuditor {
public:
    bool has_address() const { return !address_.empty(); }
    // The address is stored early because a request is audited even if its client has disconnected.
    void set_address(std::string address) { address_ = std::move(address); }
    std::string client_address(const Call& call) const;

    // The connection calls this once for each request.
    void record(const Call& call, unsigned status);
    // Keeps an anonymous client in the list of recent addresses while its watch stays open.
    void refresh_anonymous(const Call& call, std::chrono::steady_clock::time_point now);

private:
    void record_anonymous(const Call& call, std::string address,
                          std::chrono::steady_clock::time_point now, unsigned status);
    void audit(const Call& call, std::string_view event, unsigned status) const;

    std::string address_;
    // This is the client address of the last request that arrived before access control was
    // enabled.
    std::string forwarded_address_;
    // This is the client address of the last request, if that request was anonymous.
    std::string anonymous_address_;
    std::chrono::steady_clock::time_point recorded_at_{};
};

// These functions find a client's address behind trusted proxies. No right depends on an address.

// Accepts an IP address, or a range such as 10.0.0.0/24.
bool is_address_range(std::string_view text);

// Returns the address that the outermost trusted proxy added to X-Forwarded-For. The client may
// have forged all entries before it.
std::string forwarded_client(std::span<const std::string> proxies, std::string peer,
                             std::string_view forwarded_for);

}  // namespace gavel::api
