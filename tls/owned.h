#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>

#include <memory>
#include <string>
#include <string_view>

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

// Returns OpenSSL's description of one of its error codes.
inline std::string openssl_reason(unsigned long error) {
    const char* words = ERR_reason_error_string(error);
    return words == nullptr ? "error " + std::to_string(error) : words;
}

// `decode` is one of OpenSSL's d2i functions. Returns null unless the bytes are exactly one such
// object.
template <class T>
T* from_der(std::string_view der, T* (*decode)(T**, const unsigned char**, long),
            void (*release)(T*)) {
    const auto* from = reinterpret_cast<const unsigned char*>(der.data());
    const auto* end = from + der.size();
    auto object = owned(decode(nullptr, &from, static_cast<long>(der.size())), release);
    return from == end ? object.release() : nullptr;
}

// Returns what `write` writes to the BIO that it is given.
template <class Write>
std::string written_by(Write write) {
    const auto output = owned(checked(BIO_new(BIO_s_mem())), BIO_free_all);
    write(output.get());
    char* bytes = nullptr;
    const long size = BIO_get_mem_data(output.get(), &bytes);
    return {bytes, bytes + size};
}

}  // namespace gavel::tls
