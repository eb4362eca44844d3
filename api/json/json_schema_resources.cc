#include "api/json/json_schema_resources.h"

#include <array>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "api/json/json.h"
#include "api/json/json_schema_node.h"
#include "api/json/uri.h"
#include "base/hex.h"

namespace gavel::api {

using nlohmann::json;

namespace {

// The base of a document without `$id`. Its depth leaves space for references such as `../a.json`.
constexpr std::string_view default_base_uri = "gavel:/_/_/_/_/_/_/_/_/";

std::optional<SchemaDraft> draft_named(const json& uri) {
    constexpr auto drafts = std::to_array<std::pair<std::string_view, SchemaDraft>>({
        {"http://json-schema.org/draft-04/schema", SchemaDraft::draft_04},
        {"http://json-schema.org/draft-06/schema", SchemaDraft::draft_06},
        {"http://json-schema.org/draft-07/schema", SchemaDraft::draft_07},
        {"http://json-schema.org/draft/2019-09/schema", SchemaDraft::draft_2019},
        {"http://json-schema.org/draft/2020-12/schema", SchemaDraft::draft_2020},
    });
    std::string name = uri.is_string() ? uri.get<std::string>() : std::string();
    if (name.ends_with('#')) name.pop_back();
    if (name.starts_with("https://")) name.erase(4, 1);
    for (const auto& [known, draft] : drafts) {
        if (name == known) return draft;
    }
    return std::nullopt;
}

// A bundle may contain the same file twice. Other duplicates matter only if they are referenced.
void add_schema_name(std::map<std::string, const json*, std::less<>>& names, std::string_view name,
                     const json& schema) {
    const auto [at, is_new] = names.emplace(name, &schema);
    if (!is_new && at->second != nullptr && *at->second != schema) at->second = nullptr;
}

const std::string* string_member(const json& schema, const char* keyword) {
    const auto found = schema.find(keyword);
    return found == schema.end() ? nullptr : found->get_ptr<const std::string*>();
}

Unfit ambiguous_identifier() { return {"which is the identifier of several different schemas"}; }
Unfit missing_target() { return {"which does not exist"}; }

}  // namespace

SchemaPlace SchemaPlace::within(std::string_view name) const {
    if (at.size() > shown_bytes_max) return *this;
    return {shortened(at + '/' + pointer_segment(name)), resource, draft};
}

SchemaResources::SchemaResources(const json& root) : root_(root) {
    SchemaResource& resource = resources_[&root] = {&root, std::string(default_base_uri)};
    places_[&root] = {.resource = &resource};
}

SchemaPlace SchemaResources::root_place() { return places_.at(&root_); }

Result<SchemaPlace, Unfit> SchemaResources::enter(const json& schema, SchemaPlace place,
                                                  bool reads_identifiers) {
    if (const auto named = schema.find("$schema"); named != schema.end()) {
        const auto draft = draft_named(*named);
        if (!draft) {
            return Unfit{
                "has an unsupported $schema; the supported drafts are draft-04, draft-06, "
                "draft-07, 2019-09 and 2020-12"};
        }
        place.draft = *draft;
        places_[&schema] = place;
    }
    if (!reads_identifiers) return place;
    const std::string* id = string_member(schema, "id");
    if (id == nullptr || place.draft != SchemaDraft::draft_04) id = string_member(schema, "$id");
    const Uri named = id == nullptr ? Uri() : Uri::split(*id);
    if (id != nullptr && !id->empty() && !id->starts_with('#')) {
        std::string uri = Uri::split(place.resource->uri).resolve(named);
        if (uri.size() > uri_bytes_max) return Unfit{"has an $id of more than 1024 bytes"};
        // Older drafts write an anchor as the URI of its resource with a fragment.
        if (uri != place.resource->uri || named.fragment.value_or("").empty()) {
            add_schema_name(by_uri_, uri, schema);
            place.resource = &(resources_[&schema] = {&schema, std::move(uri)});
            places_[&schema] = place;
        }
        if (resources_.size() > resources_max) return Unfit{"exceeds the limit of 4096 $id values"};
    }
    if (named.fragment) add_schema_name(place.resource->anchors, *named.fragment, schema);
    for (const char* keyword : {"$anchor", "$dynamicAnchor"}) {
        if (const std::string* anchor = string_member(schema, keyword))
            add_schema_name(place.resource->anchors, *anchor, schema);
    }
    return place;
}

Result<SchemaResources::Target, Unfit> SchemaResources::resolve(const std::string& reference,
                                                                const SchemaPlace& from) const {
    const Uri parts = Uri::split(reference);
    const json* root = from.resource->root;
    if (!reference.empty() && !reference.starts_with('#')) {
        const auto found = by_uri_.find(Uri::split(from.resource->uri).resolve(parts));
        if (found == by_uri_.end()) {
            return Unfit{
                "which is not part of this schema; nothing is fetched, so embed that file with its "
                "$id under $defs, as 'gavel schema set' does with local files"};
        }
        if (found->second == nullptr) return ambiguous_identifier();
        root = found->second;
    }
    const SchemaPlace& start = places_.at(root);
    const auto fragment = percent_decode(parts.fragment.value_or(""));
    if (!fragment) return missing_target();
    if (fragment->empty() || fragment->starts_with('/')) return follow(start, *fragment);
    const auto anchor = start.resource->anchors.find(*fragment);
    if (anchor == start.resource->anchors.end()) return missing_target();
    if (anchor->second == nullptr) return ambiguous_identifier();
    return Target{anchor->second, start};
}

Result<SchemaResources::Target, Unfit> SchemaResources::follow(const SchemaPlace& start,
                                                               const std::string& pointer) const {
    Target target{start.resource->root, start};
    try {
        for (std::size_t at = 0; at < pointer.size();) {
            const std::size_t end = std::min(pointer.find('/', at + 1), pointer.size());
            const json::json_pointer step(pointer.substr(at, end - at));
            target.schema = &target.schema->at(step);
            const auto own = places_.find(target.schema);
            target.place = own != places_.end() ? own->second : target.place.within(step.back());
            at = end;
        }
    } catch (const json::exception&) {
        return missing_target();
    }
    return target;
}

}  // namespace gavel::api
