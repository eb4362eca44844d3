#pragma once

#include <memory>

#include "base/invariant.h"

namespace gavel::tls {

// Takes ownership of an OpenSSL object. The object may be null, for calls that can reject their
// input.
template <class T>
std::unique_ptr<T, void (*)(T*)> owned(T* object, void (*release)(T*)) {
    return {object, release};
}

// Asserts the success of a call that fails only if memory or entropy is exhausted.
template <class Outcome>
Outcome checked(Outcome outcome) {
    invariant(static_cast<bool>(outcome), "OpenSSL has memory and entropy");
    return outcome;
}

}  // namespace gavel::tls
