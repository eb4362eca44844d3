#include "cli/import/existing_keys.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "base/utf8.h"
#include "cli/client/list_reader.h"
#include "cli/command_failure.h"

namespace gavel::cli {
namespace {

// Only lists show every key with its Consul flags, and they select keys by prefix. This class lists
// the common prefix of some names if that has little else, and otherwise divides the names.
class ExistingKeys {
public:
    using Names = std::span<const std::string>;
    using OnItem = std::function<void(JsonView)>;

    ExistingKeys(Client& client, const OnItem& on_item) : client_(client), on_item_(on_item) {}

    void read(Names names) {
        if (names.empty()) return;
        if (listable(common_prefix(names)) != common_prefix(names))
            return read_values(names, std::nullopt);
        // A key is the first one with its name as a prefix.
        if (names.size() == 1) return read_values(names, 1);

        const std::uint64_t listed_max = request_cost_in_names + names.size() * names_per_name;
        std::vector<std::string> existing;
        std::uint64_t other_bytes = 0;
        const std::uint64_t listed = list(names, "keys_only=true", listed_max, [&](JsonView item) {
            std::string name = item["key"].text();
            if (std::ranges::binary_search(names, name))
                existing.push_back(std::move(name));
            else
                other_bytes += item["size"].number();
        });
        if (listed >= listed_max) return divide(names);
        if (existing.empty()) return;
        if (other_bytes > existing.size() * request_cost_in_bytes) return divide(existing);
        read_values(existing, std::nullopt);
    }

private:
    // One more request costs about as much as listing this much.
    static constexpr std::uint64_t request_cost_in_names = 100;
    static constexpr std::uint64_t request_cost_in_bytes = 4'096;
    // A list is abandoned when it has this many names for each one that is wanted.
    static constexpr std::uint64_t names_per_name = 16;

    static std::string_view common_prefix(Names names) {
        const std::string_view first = names.front();
        auto size = static_cast<std::size_t>(std::ranges::mismatch(first, names.back()).in1 -
                                             first.begin());
        while (size < first.size() && !starts_character(first[size])) --size;
        return first.substr(0, size);
    }

    // Names from Consul may have an empty or a dot segment, but the prefix of a list may not.
    static std::string_view listable(std::string_view prefix) {
        for (std::size_t begin = 0, end = 0;
             (end = prefix.find('/', begin)) != std::string_view::npos; begin = end + 1) {
            const std::string_view segment = prefix.substr(begin, end - begin);
            if (segment.empty() || segment == "." || segment == "..") return prefix.substr(0, end);
        }
        return prefix;
    }

    // Groups the names by the character after their common prefix.
    void divide(Names names) {
        const std::size_t common = common_prefix(names).size();
        const auto branch_of = [common](std::string_view name) {
            return name.substr(common, utf8_length(name.substr(common)));
        };
        while (!names.empty()) {
            std::size_t size = 1;
            while (size < names.size() && branch_of(names[size]) == branch_of(names[0])) ++size;
            read(names.first(size));
            names = names.subspan(size);
        }
    }

    void read_values(Names names, std::optional<std::uint64_t> items_max) {
        list(names, "values=base64", items_max, [&](JsonView item) {
            if (std::ranges::binary_search(names, item["key"].text())) on_item_(item);
        });
    }

    // A list omits the keys that the caller may not read. It is refused if that would be all, which
    // is an error only for the list that covers the whole import.
    std::uint64_t list(Names names, const std::string& query,
                       std::optional<std::uint64_t> items_max, const OnItem& on_item) {
        const std::string target =
            "/v1/config?" + query + "&prefix=" + percent_encode(listable(common_prefix(names)));
        auto listed = read_list(client_, {target, "items", items_max}, on_item);
        const bool is_first = std::exchange(is_first_list_, false);
        if (!listed && !is_first && listed.error().code == "forbidden") return 0;
        return require(std::move(listed));
    }

    Client& client_;
    const OnItem& on_item_;
    bool is_first_list_ = true;
};

}  // namespace

void read_existing_keys(Client& client, std::span<const std::string> names,
                        const std::function<void(JsonView)>& on_item) {
    ExistingKeys(client, on_item).read(names);
}

}  // namespace gavel::cli
