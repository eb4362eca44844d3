#include "cli/files/files.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <string_view>

#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using namespace std::string_view_literals;

// Returns the text, or the error without the file's name.
std::string saved(std::string_view bytes) {
    const int file = ::memfd_create("saved", 0);
    EXPECT_EQ(::write(file, bytes.data(), bytes.size()), std::ssize(bytes));
    const std::string name = "/proc/self/fd/" + std::to_string(file);
    const std::string text = test::text_or_failure([&] { return read_saved_json(name); });
    ::close(file);
    return text.starts_with(name) ? text.substr(name.size() + 1) : text;
}

TEST(SavedJson, LosesItsByteOrderMark) {
    EXPECT_EQ(saved("\xEF\xBB\xBF\"ä\"\r\n"), "\"ä\"\r\n");
    EXPECT_EQ(saved("\xEF\xBB\xBF\n"), "\n");
}

TEST(SavedJson, IsRefusedWithTheCauseAndItsPlace) {
    EXPECT_EQ(saved("{\r\n \"ä\": 1,\r\n \"ö\": }"), "is not valid JSON at line 3, column 7");
    EXPECT_EQ(saved("[\n\"\xE4\"]"), "is not UTF-8 text at line 2, column 2; save it as UTF-8");
    EXPECT_EQ(saved("\xFF\xFE[\0]\0"sv), "is not UTF-8 text at line 1, column 1; save it as UTF-8");
    EXPECT_EQ(saved("[\0]\0"sv), "is not UTF-8 text at line 1, column 2; save it as UTF-8");
}

}  // namespace
}  // namespace gavel::cli
