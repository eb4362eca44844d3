#include "tls/socket_bio.h"

#include <openssl/bio.h>
#include <sys/socket.h>

#include <cerrno>

#include "tls/owned.h"

namespace gavel::tls {
namespace {

SocketBio& socket_of(BIO* bio) { return *static_cast<SocketBio*>(BIO_get_data(bio)); }

int outcome_of(BIO* bio, ssize_t count, int direction) {
    BIO_clear_retry_flags(bio);
    if (count >= 0) return static_cast<int>(count);
    if (errno == EAGAIN || errno == EINTR) {
        BIO_set_flags(bio, direction | BIO_FLAGS_SHOULD_RETRY);
    } else {
        socket_of(bio).error = errno;
    }
    return -1;
}

int read_socket(BIO* bio, char* into, int space) {
    SocketBio& socket = socket_of(bio);
    if (socket.reads_left == 0 || socket.error != 0) {
        errno = socket.error != 0 ? socket.error : EAGAIN;
        return outcome_of(bio, -1, BIO_FLAGS_READ);
    }
    --socket.reads_left;
    const auto count = ::recv(socket.descriptor, into, static_cast<size_t>(space), MSG_DONTWAIT);
    socket.has_ended = count == 0;
    socket.was_drained = count < space;
    return outcome_of(bio, count, BIO_FLAGS_READ);
}

int write_socket(BIO* bio, const char* bytes, int size) {
    const auto count = ::send(socket_of(bio).descriptor, bytes, static_cast<size_t>(size),
                              MSG_DONTWAIT | MSG_NOSIGNAL);
    return outcome_of(bio, count, BIO_FLAGS_WRITE);
}

long control_socket(BIO* bio, int command, long, void*) {
    return command == BIO_CTRL_FLUSH || (command == BIO_CTRL_EOF && socket_of(bio).has_ended) ? 1
                                                                                              : 0;
}

BIO_METHOD* make_socket_method() {
    BIO_METHOD* method =
        checked(BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket"));
    checked(BIO_meth_set_read(method, read_socket));
    checked(BIO_meth_set_write(method, write_socket));
    checked(BIO_meth_set_ctrl(method, control_socket));
    return method;
}

}  // namespace

BIO* SocketBio::make() {
    static const BIO_METHOD* const method = make_socket_method();
    BIO* bio = checked(BIO_new(method));
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    return bio;
}

}  // namespace gavel::tls
