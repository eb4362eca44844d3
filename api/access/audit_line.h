#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "api/call.h"

// What the audit and the ledger are told of a request.
namespace gavel::api {

// The audit's event for a request that is let through; empty: it has no line.
std::string_view audited_as(const Call& call);
bool breaks_a_lock(const Call& call);
// The first names that a command needs rights on.
std::string subject_of(const statemachine::Needs& needs);

// Of one connection, on its thread.
class Witness {
public:
    bool knows_address() const { return !address_.empty(); }
    // Early, for a request is also told of when its client has gone.
    void set_address(std::string address) { address_ = std::move(address); }

    // Once for each request.
    void tell(const Call& call, unsigned status);
    // A watch may outlast all memory of its request.
    void keep_known(const Call& call, std::chrono::steady_clock::time_point now);

private:
    void note_anonymous(const Call& call, std::string address,
                        std::chrono::steady_clock::time_point now, unsigned status);
    void audit(const Call& call, std::string_view event, unsigned status) const;
    std::string address_of(const Call& call) const;

    std::string address_;
    std::string behind_proxy_;  // Of the last request that came before access control.
    std::string anonymous_;     // The address of the last request, if that was anonymous.
    std::chrono::steady_clock::time_point noted_at_{};
};

}  // namespace gavel::api
