#include "api/http.h"

#include <algorithm>
#include <array>

#include "api/text.h"
#include "base/str_append.h"

namespace gavel::api {

namespace {

// The names are in the order of Method.
constexpr std::array<std::string_view, 7> method_names{"GET",    "HEAD",    "PUT",  "POST",
                                                       "DELETE", "OPTIONS", "OTHER"};

}  // namespace

std::string_view to_string(Method method) { return method_names[static_cast<std::size_t>(method)]; }

Method parse_method(std::string_view name) {
    return static_cast<Method>(std::find(method_names.begin(), method_names.end() - 1, name) -
                               method_names.begin());
}

bool Request::prefers(std::string_view preference) const {
    const auto* listed = header("prefer");
    if (listed == nullptr) return false;
    for (std::string_view rest = *listed; !rest.empty();) {
        if (is_in_any_case(trimmed(take_part(rest, ',')), preference)) return true;
    }
    return false;
}

std::string_view Request::path() const {
    return std::string_view(target).substr(0, target.find('?'));
}

std::string_view Request::query() const {
    const auto mark = target.find('?');
    return mark == std::string::npos ? std::string_view()
                                     : std::string_view(target).substr(mark + 1);
}

Response& Response::add(std::string_view name, std::string_view value) {
    str_append(fields, name, ": ", value, "\r\n");
    return *this;
}

std::string with_lower_case_scheme(std::string_view url) {
    const auto scheme_end = url.find("://");
    if (scheme_end == std::string_view::npos) return std::string(url);
    return lower(url.substr(0, scheme_end)).append(url.substr(scheme_end));
}

std::string lower(std::string_view text) {
    std::string out(text);
    for (char& c : out) c = lower(c);
    return out;
}

bool among(std::span<const std::string_view> names, std::string_view name) {
    return std::ranges::find(names, name) != names.end();
}

}  // namespace gavel::api
