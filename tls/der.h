#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "tls/owned.h"

namespace gavel::tls {

// `encode` is one of OpenSSL's i2d functions.
template <class T>
std::string to_der(const T* object, int (*encode)(const T*, unsigned char**)) {
    const int size = encode(object, nullptr);
    checked(size > 0);
    std::string der(static_cast<std::size_t>(size), '\0');
    auto* into = reinterpret_cast<unsigned char*>(der.data());
    checked(encode(object, &into) == size);
    return der;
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

}  // namespace gavel::tls
