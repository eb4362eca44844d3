// This LD_PRELOAD library reports a page size of 64 KiB to LMDB only, as some arm64 kernels have.

#include <dlfcn.h>
#include <unistd.h>

#include <cstring>

extern "C" long __sysconf(int name);  // NOLINT(bugprone-reserved-identifier): glibc's own.

extern "C" long sysconf(int name) noexcept {
    Dl_info caller{};
    const bool is_lmdb = name == _SC_PAGESIZE &&
                         dladdr(__builtin_return_address(0), &caller) != 0 &&
                         std::strstr(caller.dli_fname, "liblmdb") != nullptr;
    return is_lmdb ? 64L << 10 : __sysconf(name);
}
