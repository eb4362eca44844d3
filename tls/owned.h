#pragma once

#include <memory>

#include "base/invariant.h"

namespace gavel::tls {

// Frees an object of OpenSSL when it goes. For calls that may refuse their input: it can be null.
template <class T>
std::unique_ptr<T, void (*)(T*)> owned(T* object, void (*release)(T*)) {
    return {object, release};
}

// For calls that fail only when memory or entropy has run out.
template <class Outcome>
Outcome surely(Outcome outcome) {
    invariant(static_cast<bool>(outcome), "OpenSSL has memory and entropy");
    return outcome;
}

}  // namespace gavel::tls
