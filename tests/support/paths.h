#pragma once

#include <string>

namespace gavel::test {

// Only paths.cc is compiled with the location of the checkout, so that the compiler cache can serve
// all other test sources in another clone.
std::string source_folder();
std::string build_folder();
// Returns the path of a program of this build, such as "gaveld".
std::string program(const std::string& name);

}  // namespace gavel::test
