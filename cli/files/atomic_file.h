#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace gavel::cli {

// A file that gets its name only when all of it is on the disk: whatever was there under that name
// stays until then, and whatever happens. Only its owner may read it. It goes again when this goes
// before; whoever is to be ended by a signal has to see to that.
class AtomicFile {
public:
    // Behind a symbolic link, what that leads to is meant. What is no regular file is not replaced:
    // a device, a pipe.
    explicit AtomicFile(const std::filesystem::path& name);
    AtomicFile(const AtomicFile&) = delete;
    AtomicFile& operator=(const AtomicFile&) = delete;
    ~AtomicFile();

    void write(std::string_view bytes);
    // Another process may write through this.
    int descriptor() const { return descriptor_; }
    // Adopts the owner, group and mode of the file that it will replace, if there is one.
    void keep_permissions() const;
    // Begins anew.
    void clear();
    void finish();

private:
    std::filesystem::path name_;
    std::string temporary_;
    int descriptor_ = -1;
};

}  // namespace gavel::cli
