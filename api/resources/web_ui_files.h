#pragma once

#include <span>
#include <string_view>

namespace gavel::api {

struct WebUiFile {
    std::string_view name{};
    std::string_view type{};
    std::string_view text{};
};

// The build generates this function from the files in api/ui/, with api/embed_ui.py.
std::span<const WebUiFile> web_ui_files();

}  // namespace gavel::api
