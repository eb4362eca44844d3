#pragma once

#include <openssl/types.h>

namespace gavel::tls {

// A non-blocking socket as an OpenSSL BIO. OpenSSL's own socket BIO would block and raise SIGPIPE.
struct SocketBio {
    int descriptor{};
    int error{};  // This is the errno that ended the connection.
    // Without this limit, OpenSSL would keep the thread busy for as long as empty records arrive.
    unsigned reads_left{};
    bool has_ended{};    // The peer has closed its side.
    bool was_drained{};  // The last read did not fill its buffer.

    // The result refers to this object, which must outlive it.
    BIO* make();
};

}  // namespace gavel::tls
