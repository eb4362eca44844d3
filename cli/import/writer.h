#pragma once

#include <nlohmann/json.hpp>
#include <optional>

#include "cli/author.h"
#include "cli/client.h"
#include "cli/context.h"
#include "cli/import/plan.h"

namespace gavel::cli {

// Writes keys in batches, each through the API that can hold it. A repeat of a batch does no harm.
class ImportWriter {
public:
    ImportWriter(const Context& context, Note note, const std::optional<Endpoint>& consul);

    // Whether a gaveld serves Consul's API there.
    std::optional<Failure> check_consul_endpoint();
    std::optional<Failure> write(const ImportedKeys& keys);
    std::size_t written() const { return written_; }

private:
    struct Batch {
        nlohmann::json operations = nlohmann::json::array();
        std::size_t bytes{};
    };

    std::optional<Failure> write_alone(const std::string& name, const ImportedKey& key);
    std::optional<Failure> send(Batch& batch);
    std::optional<Failure> send(Call call, bool by_consul, std::size_t keys);

    const Context& context_;
    const Note note_;
    Client own_;
    std::optional<Client> consul_;
    Batch own_batch_;
    Batch consul_batch_;
    std::size_t written_{};
};

}  // namespace gavel::cli
