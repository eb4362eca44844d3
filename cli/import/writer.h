#pragma once

#include <nlohmann/json.hpp>
#include <optional>

#include "cli/arguments/author.h"
#include "cli/client/client.h"
#include "cli/context.h"
#include "cli/import/plan.h"

namespace gavel::cli {

// Writes keys in batches, each through the API that supports it. One import owns it.
class ImportWriter {
public:
    ImportWriter(const Context& context, Note note, const std::optional<Endpoint>& consul);

    // Checks that a member of the same cluster serves the Consul API at the Consul endpoint.
    std::optional<Failure> check_consul_endpoint();
    std::optional<Failure> write(const ImportedKeys& keys);
    std::size_t written() const { return written_; }

private:
    struct Batch {
        nlohmann::json operations = nlohmann::json::array();
        nlohmann::json conditions = nlohmann::json::array();  // Only Gavel's own API uses these.
        std::size_t bytes{};
    };

    std::optional<Failure> write_keys(const ImportedKeys& keys, bool of_long_names);
    std::optional<Failure> write_unbatched(const std::string& name, const ImportedKey& key);
    std::optional<Failure> send(Batch& batch);
    Result<nlohmann::json, Failure> send(Call call, bool by_consul,
                                         const nlohmann::json& operations);
    Result<HttpResponse, Failure> call_consul(const Call& call,
                                              const nlohmann::json& operations = {});
    std::optional<Failure> load_schemas();
    std::string type_of(const std::string& name, const std::string& value) const;

    const Context& context_;
    const Note note_;
    std::vector<std::string> prefixes_with_schemas_;
    Client native_;
    std::optional<Client> consul_;
    Batch native_batch_;
    Batch consul_batch_;
    std::size_t written_{};
};

}  // namespace gavel::cli
