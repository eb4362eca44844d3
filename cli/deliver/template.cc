#include "cli/deliver/template.h"

#include <algorithm>
#include <filesystem>
#include <kainjow/mustache.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "base/text_format.h"
#include "base/utf8.h"
#include "cli/command_failure.h"
#include "cli/files/input.h"

namespace gavel::cli {

namespace {

namespace mustache = kainjow::mustache;

// Ends a rendering at the tag with this name.
struct TagFailure {
    std::string name;
    std::string why;
};

bool is_section_name(const std::string& name) {
    return name.ends_with('/') || name.ends_with('?') || name == "@first" || name == "@last";
}

// The library does not tell a lookup which kind of tag it is for, so the name must show that.
// Returns why the tag is invalid, or an empty string.
std::string tag_fault(const mustache::mstch_tag<std::string>& tag) {
    const std::string& name = tag.name;
    using enum mustache::tag_type;
    if (tag.type == partial)
        return "partials are not supported; insert the key as {{" + name + "}}";
    if (tag.type == variable || tag.type == unescaped_variable) {
        if (name.empty()) return "a tag has no name";
        if (is_section_name(name)) return "'" + name + "' is not a value; use {{#" + name + "}}";
    }
    if (tag.is_section_begin() && !is_section_name(name))
        return "a section is a list, '" + name + "/', or a condition, '" + name + "?'";
    if (tag.type == section_begin_inverted && name.ends_with('/'))
        return "a list that may be empty is spelt '" + name + "?'";
    return "";
}

// Looks names up among the keys. Unlike Mustache's own lookup, it does not split a name at dots,
// and does not fall back to an enclosing section.
class KeyLookup : public mustache::basic_context<std::string> {
public:
    KeyLookup(const FolderFiles& keys, const std::string& prefix) : keys_(keys), prefix_(prefix) {}

    void push(const mustache::data* section) override { sections_.push_back(section); }
    void pop() override { sections_.pop_back(); }
    const mustache::data* get_partial(const std::string&) const override { return nullptr; }

    const mustache::data* get(const std::string& name) const override {
        if (name == "@name" || name == "@first" || name == "@last") return entry(name).get(name);
        const bool is_optional = name.ends_with('?');
        std::string path = name.substr(0, name.size() - (is_optional ? 1 : 0));
        if (path == "." || path.starts_with("./"))
            path = entry(name).get("path")->string_value() + path.substr(1);
        if (path.ends_with('/')) {
            const mustache::data& entries = list(path);
            if (entries.is_empty_list() && !is_optional)
                throw TagFailure{name, "no keys start with '" + prefix_ + path +
                                           "'; if the list may be empty, write '" + name + "?'"};
            return &entries;
        }
        const auto key = keys_.find(path);
        if (is_optional) {
            const auto value = key == keys_.end() ? "" : without_final_line_end(key->second);
            return value.empty() || value == "false" ? &false_ : &true_;
        }
        if (key == keys_.end())
            throw TagFailure{name, "key '" + prefix_ + path + "' does not exist"};
        inserted_bytes_ += key->second.size();
        if (inserted_bytes_ > Template::inserted_bytes_max)
            throw TagFailure{
                name, "the inserted values exceed " + size_text(Template::inserted_bytes_max)};
        value_ = mustache::data(std::string(key->second));
        return &value_;
    }

private:
    // Returns the entry of the innermost list.
    const mustache::data& entry(const std::string& name) const {
        const auto found =
            std::ranges::find_if(sections_.rbegin(), sections_.rend(), &mustache::data::is_object);
        if (found == sections_.rend())
            throw TagFailure{name, "'" + name + "' is only valid inside a list"};
        return **found;
    }

    // Returns the keys and folders that are directly in `folder`.
    const mustache::data& list(const std::string& folder) const {
        const auto [cached, is_new] = lists_.try_emplace(folder, mustache::data::type::list);
        if (!is_new) return cached->second;
        std::vector<std::string> names;
        for (auto key = keys_.lower_bound(folder);
             key != keys_.end() && key->first.starts_with(folder); ++key) {
            const std::size_t end = key->first.find('/', folder.size());
            std::string name = key->first.substr(0, end).substr(folder.size());
            if (names.empty() || names.back() != name) names.push_back(std::move(name));
        }
        for (const std::string& name : names) {
            cached->second.push_back(mustache::object{{"path", folder + name},
                                                      {"@name", name},
                                                      {"@first", &name == &names.front()},
                                                      {"@last", &name == &names.back()}});
        }
        return cached->second;
    }

    const FolderFiles& keys_;
    const std::string& prefix_;
    const mustache::data true_{true};
    const mustache::data false_{false};
    std::vector<const mustache::data*> sections_{};
    // The library's interface is const, and takes pointers to results that must stay valid.
    mutable std::map<std::string, mustache::data> lists_{};
    mutable mustache::data value_{};
    mutable std::size_t inserted_bytes_ = 0;
};

CommandFailure template_failure(const std::string& file, std::string_view text,
                                std::size_t position, const std::string& why) {
    const auto line = std::ranges::count(text.substr(0, position), '\n') + 1;
    return CommandFailure(file + ':' + std::to_string(line) + ": " + why);
}

}  // namespace

std::string_view without_final_line_end(std::string_view value) {
    value.remove_suffix(value.ends_with("\r\n") ? 2 : value.ends_with('\n') ? 1 : 0);
    return value;
}

Template::Template(std::string file) : file_(std::move(file)) {
    auto text = as_utf8(read_input(file_, text_bytes_max));
    if (!text) throw CommandFailure(file_ + ' ' + not_utf8_text);
    text_ = *std::move(text);

    using Component = mustache::component<std::string>;
    mustache::context<std::string> no_data;
    mustache::context_internal<std::string> state(no_data);
    Component root;
    std::string error;
    const mustache::parser<std::string> parser(text_, state, root, error);
    if (!error.empty()) throw CommandFailure(file_ + " is not a valid template: " + error);
    root.walk_children([this](const Component& part) {
        if (const std::string fault = tag_fault(part.tag); !fault.empty())
            throw template_failure(file_, text_, part.position, fault);
        positions_.emplace(part.tag.name, part.position);
        return Component::walk_control::walk;
    });
}

std::string Template::output_name() const {
    const auto name = std::filesystem::path(file_).filename();
    return name.extension() == ".mustache" ? name.stem() : name;
}

std::string Template::render(const FolderFiles& keys, const std::string& prefix) const try {
    mustache::mustache parsed(text_);
    // This replaces HTML escaping, so only {{{name}}} has the exact bytes.
    parsed.set_custom_escape(
        [](const std::string& value) { return std::string(without_final_line_end(value)); });
    KeyLookup lookup(keys, prefix);
    return parsed.render(lookup);
} catch (const TagFailure& failure) {
    throw template_failure(file_, text_, positions_.at(failure.name), failure.why);
}

}  // namespace gavel::cli
