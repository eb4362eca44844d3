#include "tests/support/paths.h"

namespace gavel::test {

std::string source_folder() { return SOURCE_FOLDER; }
std::string build_folder() { return BUILD_FOLDER; }
std::string program(const std::string& name) { return build_folder() + "/bin/" + name; }

}  // namespace gavel::test
