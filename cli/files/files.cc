#include "cli/files/files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <nlohmann/json.hpp>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/utf8.h"
#include "cli/command_failure.h"
#include "cli/common/json.h"
#include "cli/common/json_view.h"
#include "cli/files/atomic_file.h"
#include "cli/files/input.h"

namespace gavel::cli {
namespace {

std::string encoding_error(std::string_view bytes) {
    const std::string_view before_nul = bytes.substr(0, bytes.find('\0'));
    std::size_t at = 0;
    while (const std::size_t length = utf8_length(before_nul.substr(at))) at += length;
    return "is not UTF-8 text at " + json_position(bytes, at) + "; save it as UTF-8";
}

}  // namespace

std::string read_saved_json(const std::string& file) {
    return decode_saved_json(read_input(file), file);
}

std::string decode_saved_json(const std::string& bytes, const std::string& file) {
    auto text = as_utf8(bytes);
    if (!text) throw CommandFailure(input_name(file) + ' ' + encoding_error(bytes));
    // An empty file has no position to report, so the caller or the member says what is missing.
    const bool is_blank = text->find_first_not_of(" \t\r\n") == std::string::npos;
    if (const auto place = is_blank ? std::nullopt : find_json_error(*text))
        throw CommandFailure(input_name(file) + " is not valid JSON at " + *place);
    return *std::move(text);
}

std::optional<nlohmann::json> parse_saved_json(std::string bytes, const std::string& file) {
    const JsonDocument document(std::move(bytes));
    nlohmann::json tree = document.root();
    if (!tree.is_discarded()) return std::make_optional(std::move(tree));
    // This reports the error, unless the text is blank.
    decode_saved_json(document.text(), file);
    return std::nullopt;
}

void write_private_file(const std::filesystem::path& path, const std::string& text) {
    AtomicFile file(path);
    file.write(text);
    file.finish();
}

void make_private_folder(const std::filesystem::path& folder) {
    if (::mkdir(folder.c_str(), S_IRWXU) == 0 || errno == EEXIST) return;
    throw CommandFailure("cannot create " + folder.string() + ": " + std::strerror(errno));
}

TemporaryFolder::TemporaryFolder(std::string name)
    : name_(std::move(name)), exists_(::mkdtemp(name_.data()) != nullptr) {}

TemporaryFolder::~TemporaryFolder() {
    std::error_code ignored;
    if (exists_ && !is_kept_) std::filesystem::remove_all(name_, ignored);
}

void SharedFile::set(const std::string& text) {
    Descriptor next(::memfd_create("gavel", MFD_CLOEXEC));
    const std::lock_guard lock(mutex_);
    if (::fchmod(next.get(), S_IRUSR) != 0 || !write_all(next.get(), text + '\n')) {
        error_ = errno;
    } else if (file_.get() < 0) {
        file_ = std::move(next);
    } else {
        ::dup3(next.get(), file_.get(), O_CLOEXEC);
    }
}

Result<std::filesystem::path, Complaint> SharedFile::path() const {
    const std::lock_guard lock(mutex_);
    std::error_code error(error_, std::generic_category());
    // The link has this process's ID as /proc knows it, also in another PID namespace.
    const auto self = file_.get() < 0 ? "" : std::filesystem::read_symlink("/proc/self", error);
    if (self.empty())
        return Complaint{"cannot pass " + std::string(subject_) +
                         " to the command: " + error.message()};
    return {boost::system::in_place_value, "/proc" / self / "fd" / std::to_string(file_.get())};
}

}  // namespace gavel::cli
