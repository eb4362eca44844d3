#pragma once

#include <string>

namespace gavel::test {

// Only paths.cc is told where the checkout lies. So the compiler cache serves every other source of
// the tests in a clone that lies elsewhere.
std::string source_folder();
std::string build_folder();
// The path of a program of this build, such as "gaveld".
std::string program(const std::string& name);

}  // namespace gavel::test
