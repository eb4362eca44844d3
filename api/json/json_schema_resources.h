#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "api/names.h"
#include "base/result.h"

namespace gavel::api {

enum class SchemaDraft : std::uint8_t { draft_04, draft_06, draft_07, draft_2019, draft_2020 };

// The root of a schema, or a subschema with its own `$id`. References in it are relative to it.
struct SchemaResource {
    const nlohmann::json* root{};
    std::string uri{};
    // Null stands for a name that several different schemas have.
    std::map<std::string, const nlohmann::json*, std::less<>> anchors{};
};

// A position in a schema document, with what its surroundings determine.
struct SchemaPlace {
    std::string at{};  // Its JSON Pointer, for messages. A very long one is cut.
    SchemaResource* resource{};
    SchemaDraft draft = SchemaDraft::draft_2020;

    SchemaPlace within(std::string_view name) const;
};

// Resolves the references of one schema document. It never looks outside the document, which must
// outlive it. Errors are predicates without a subject.
class SchemaResources {
public:
    static constexpr std::size_t resources_max = 4'096;
    static constexpr std::size_t uri_bytes_max = 1'024;

    explicit SchemaResources(const nlohmann::json& root);

    SchemaPlace root_place();

    // Records the `$schema`, `$id` and anchors of a schema object, and returns the place that its
    // keywords are in. Without `reads_identifiers`, only `$schema` is read.
    Result<SchemaPlace, Unfit> enter(const nlohmann::json& schema, SchemaPlace place,
                                     bool reads_identifiers);

    struct Target {
        const nlohmann::json* schema{};
        SchemaPlace place{};
    };
    // Finds only identifiers of schemas that have been entered.
    Result<Target, Unfit> resolve(const std::string& reference, const SchemaPlace& from) const;

private:
    Result<Target, Unfit> follow(const SchemaPlace& start, const std::string& pointer) const;

    const nlohmann::json& root_;
    std::map<const nlohmann::json*, SchemaResource> resources_;
    // These are the places of the resources' roots, and of schemas that name their draft.
    std::map<const nlohmann::json*, SchemaPlace> places_;
    std::map<std::string, const nlohmann::json*, std::less<>> by_uri_;  // Null as in `anchors`.
};

}  // namespace gavel::api
