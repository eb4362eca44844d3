#pragma once

#include <openssl/types.h>

namespace gavel::tls {

// A socket as OpenSSL reads and writes it. OpenSSL's own would block, and raise SIGPIPE.
struct SocketBio {
    int descriptor{};
    int error{};  // The errno that ended the connection.
    // OpenSSL reads on for as long as records without data come, and would hold up the thread.
    unsigned reads_left{};
    bool has_ended{};    // The other end sends no more.
    bool was_drained{};  // The last read found less than it had room for.

    // The result refers to this object, which must outlive it.
    BIO* make();
};

}  // namespace gavel::tls
