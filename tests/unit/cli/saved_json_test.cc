#include "cli/files/saved_json.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <string_view>

namespace gavel::cli {
namespace {

using namespace std::string_view_literals;

// Returns the text, or the error without the file's name.
std::string saved(std::string_view bytes) {
    const int file = ::memfd_create("saved", 0);
    EXPECT_EQ(::write(file, bytes.data(), bytes.size()), std::ssize(bytes));
    const std::string name = "/proc/self/fd/" + std::to_string(file);
    Complaint complaint;
    const auto text = read_saved_json(name, complaint);
    ::close(file);
    return text ? *text : complaint.text.substr(name.size() + 1);
}

TEST(SavedJson, IsTheSameTextInEachEncoding) {
    EXPECT_EQ(saved("\xEF\xBB\xBF\"ä\"\r\n"), "\"ä\"\r\n");
    EXPECT_EQ(saved("\xFF\xFE\"\0\xE4\0\x3D\xD8\x00\xDE\"\0"sv), "\"ä😀\"");
    EXPECT_EQ(saved("\xFE\xFF\0\"\0\xE4\0\""sv), "\"ä\"");
    EXPECT_EQ(saved("[\0]\0"sv), "[]");
    EXPECT_EQ(saved("\xEF\xBB\xBF\n"), "\n");
}

TEST(SavedJson, IsRefusedWithTheCauseAndItsPlace) {
    EXPECT_EQ(saved("{\r\n \"ä\": 1,\r\n \"ö\": }"), "is not valid JSON at line 3, column 7");
    EXPECT_EQ(saved("[\n\"\xE4\"]"), "is not valid UTF-8 at line 2, column 2; save it as UTF-8");
    EXPECT_EQ(saved("\xFF\xFE\"\0\x3D\xD8"sv), "is neither UTF-8 nor UTF-16; save it as UTF-8");
}

}  // namespace
}  // namespace gavel::cli
