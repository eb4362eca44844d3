#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/client/failure.h"
#include "cli/common/complaint.h"
#include "cli/exit_code.h"

// Whatever ends a command is thrown on the main thread, and the runner reports it. A function
// returns a Result only if callers act on its error, or if it runs on another thread.
namespace gavel::cli {

struct CommandFailure {
    explicit CommandFailure(std::string text = {}, int distinct = exit_error)
        : message(std::move(text)), distinct_code(distinct) {}
    explicit CommandFailure(const Complaint& complaint) : CommandFailure(complaint.text) {}
    explicit CommandFailure(const Failure& failure, std::vector<std::string> hints = {})
        : CommandFailure(describe(failure), distinct_exit_code(failure)) {
        advice = std::move(hints);
    }

    std::string message;
    std::vector<std::string> advice{};  // These lines follow. Empty lines are not printed.
    int exit_code = exit_error;
    int distinct_code;  // This replaces exit_error for those who ask for distinct codes.
};

// Returns a failure with an exit code of its own.
inline CommandFailure exit_with(int code, std::string message = {}) {
    CommandFailure failure(std::move(message));
    failure.exit_code = code;
    return failure;
}

// Returns the value, or ends the command with the error.
template <class Value, class Error>
Value require(Result<Value, Error> result) {
    if (!result) throw CommandFailure(result.error());
    return *std::move(result);
}

inline void fail_if(const std::optional<Failure>& failure) {
    if (failure) throw CommandFailure(*failure);
}

// Returns `work()`. If that fails, its message is put between `before` and `after`.
template <class Work>
auto explained(const std::string& before, const std::string& after, const Work& work) {
    try {
        return work();
    } catch (CommandFailure& failure) {
        failure.message = before + failure.message + after;
        throw;
    }
}

}  // namespace gavel::cli
