#pragma once

#include <span>
#include <string_view>

namespace gavel::api {

struct PageFile {
    std::string_view name{};
    std::string_view type{};
    std::string_view text{};
};

// Made by api/embed_page.py from the files in api/ui/.
std::span<const PageFile> page_files();

}  // namespace gavel::api
