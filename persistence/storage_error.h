#pragma once

#include <string>

#include "base/result.h"

namespace gavel::persistence {

// What is wrong with a data directory, in one line fit for an operator.
struct StorageError {
    std::string what{};
    bool nothing_there{};  // No member was ever made in the directory.
    bool is_too_new{};     // It may be sound, and a newer program can tell.
    bool is_final{};       // Another start with this program and these options would end alike.
    bool is_of_another{};  // It is sound, and belongs beside another member's log.
    bool is_in_use{};      // Another gaveld has the directory open.
};
// What value() does with one, where a caller has no use for the error itself.
[[noreturn]] void throw_exception_from_error(const StorageError& error,
                                             const boost::source_location& where);

}  // namespace gavel::persistence
