#include "cli/files/atomic_file.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/descriptor.h"
#include "cli/command_failure.h"

namespace gavel::cli {

namespace fs = std::filesystem;

namespace {

constexpr int links_max = 40;  // As the kernel has it.

[[noreturn]] void cannot(const std::string& what, const fs::path& name,
                         const std::string& why = ::strerror(errno)) {
    throw CommandFailure("cannot " + what + ' ' + name.string() + ": " + why);
}

// What is to get the name: the regular file that is there, or where nothing is, be it that a link
// leads there.
fs::path find_place(const fs::path& name) {
    std::error_code error;
    const auto there = fs::status(name, error);
    if (fs::exists(there)) {
        if (!fs::is_regular_file(there)) cannot("write", name, "not a regular file");
        auto place = fs::canonical(name, error);
        if (error) cannot("write", name, error.message());
        return place;
    }
    fs::path place = name;
    for (int links = 0; fs::is_symlink(fs::symlink_status(place, error)); ++links) {
        if (links == links_max) cannot("write", name, ::strerror(ELOOP));
        const auto target = fs::read_symlink(place, error);
        if (error) cannot("write", name, error.message());
        place = place.parent_path() / target;
    }
    return place;
}

}  // namespace

// The temporary file is beside its place, so that it can be renamed.
AtomicFile::AtomicFile(const fs::path& name)
    : name_(find_place(name)), temporary_(name_.string() + ".XXXXXX") {
    descriptor_ = ::mkostemp(temporary_.data(), O_CLOEXEC);  // 0600.
    if (descriptor_ < 0) cannot("write", name);
}

AtomicFile::~AtomicFile() {
    if (descriptor_ >= 0) ::close(descriptor_);
    if (!temporary_.empty()) ::unlink(temporary_.c_str());
}

void AtomicFile::write(std::string_view bytes) {
    if (!write_all(descriptor_, bytes)) cannot("write", name_);
}

void AtomicFile::keep_permissions() const {
    struct stat old {};
    if (::stat(name_.c_str(), &old) != 0) return;
    if (::fchown(descriptor_, old.st_uid, old.st_gid) != 0 ||
        ::fchmod(descriptor_, old.st_mode & 0777U) != 0)
        cannot("keep the owner and permissions of", name_);
}

void AtomicFile::clear() {
    if (::ftruncate(descriptor_, 0) != 0 || ::lseek(descriptor_, 0, SEEK_SET) != 0)
        cannot("write", name_);
}

void AtomicFile::finish() {
    if (::fsync(descriptor_) != 0) cannot("write", name_);
    if (::close(std::exchange(descriptor_, -1)) != 0) cannot("write", name_);
    if (::rename(temporary_.c_str(), name_.c_str()) != 0) cannot("create", name_);
    temporary_.clear();
    const fs::path folder = name_.has_parent_path() ? name_.parent_path() : fs::path(".");
    const Descriptor opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (opened.get() < 0 || ::fsync(opened.get()) != 0) cannot("sync the directory of", name_);
}

}  // namespace gavel::cli
