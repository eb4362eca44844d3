// The implementation of toml++ is compiled once, in this file.
#define TOML_IMPLEMENTATION
#include <toml++/toml.h>
