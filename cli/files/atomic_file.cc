#include "cli/files/atomic_file.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/descriptor.h"

namespace gavel::cli {

namespace fs = std::filesystem;

namespace {

constexpr int links_max = 40;  // As the kernel has it.

Complaint cannot_write(const fs::path& name, const std::string& why) {
    return {"cannot write " + name.string() + ": " + why};
}

// What is to get the name: the regular file that is there, or where nothing is, be it that a link
// leads there.
Result<fs::path, Complaint> find_place(const fs::path& name) {
    using boost::system::in_place_value;
    std::error_code error;
    const auto there = fs::status(name, error);
    if (fs::exists(there)) {
        if (!fs::is_regular_file(there)) return cannot_write(name, "not a regular file");
        const auto place = fs::canonical(name, error);
        if (error) return cannot_write(name, error.message());
        return Result<fs::path, Complaint>(in_place_value, place);
    }
    fs::path place = name;
    for (int links = 0; fs::is_symlink(fs::symlink_status(place, error)); ++links) {
        if (links == links_max) return cannot_write(name, ::strerror(ELOOP));
        const auto target = fs::read_symlink(place, error);
        if (error) return cannot_write(name, error.message());
        place = place.parent_path() / target;
    }
    return Result<fs::path, Complaint>(in_place_value, place);
}

}  // namespace

AtomicFile::AtomicFile(fs::path name, std::string temporary, int descriptor)
    : name_(std::move(name)), temporary_(std::move(temporary)), descriptor_(descriptor) {}

AtomicFile::AtomicFile(AtomicFile&& other) noexcept
    : name_(std::move(other.name_)),
      temporary_(std::exchange(other.temporary_, {})),
      descriptor_(std::exchange(other.descriptor_, -1)) {}

AtomicFile::~AtomicFile() {
    if (descriptor_ >= 0) ::close(descriptor_);
    if (!temporary_.empty()) ::unlink(temporary_.c_str());
}

Complaint AtomicFile::cannot(const std::string& what) const {
    return {"cannot " + what + ' ' + name_.string() + ": " + ::strerror(errno)};
}

Result<AtomicFile, Complaint> AtomicFile::make(const fs::path& name) {
    const auto place = find_place(name);
    if (!place) return place.error();
    // Beside it, so that it can take its place.
    std::string temporary = place->string() + ".XXXXXX";
    const int descriptor = ::mkostemp(temporary.data(), O_CLOEXEC);  // 0600.
    if (descriptor < 0) return cannot_write(name, ::strerror(errno));
    return Result<AtomicFile, Complaint>(boost::system::in_place_value,
                                         AtomicFile(*place, std::move(temporary), descriptor));
}

std::optional<Complaint> AtomicFile::write(std::string_view bytes) {
    if (!write_all(descriptor_, bytes)) return cannot("write");
    return std::nullopt;
}

std::optional<Complaint> AtomicFile::keep_permissions() const {
    struct stat old {};
    if (::stat(name_.c_str(), &old) != 0) return std::nullopt;
    if (::fchown(descriptor_, old.st_uid, old.st_gid) != 0 ||
        ::fchmod(descriptor_, old.st_mode & 0777U) != 0)
        return cannot("keep the owner and permissions of");
    return std::nullopt;
}

std::optional<Complaint> AtomicFile::clear() {
    if (::ftruncate(descriptor_, 0) == 0 && ::lseek(descriptor_, 0, SEEK_SET) == 0) return {};
    return cannot("write");
}

std::optional<Complaint> AtomicFile::finish() {
    if (::fsync(descriptor_) != 0) return cannot("write");
    if (::close(std::exchange(descriptor_, -1)) != 0) return cannot("write");
    if (::rename(temporary_.c_str(), name_.c_str()) != 0) return cannot("create");
    temporary_.clear();
    const fs::path folder = name_.has_parent_path() ? name_.parent_path() : fs::path(".");
    const Descriptor opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (opened.get() < 0 || ::fsync(opened.get()) != 0) return cannot("sync the directory of");
    return std::nullopt;
}

}  // namespace gavel::cli
