#pragma once

#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/json/json_schema.h"
#include "core/gateway.h"

namespace gavel::api {

// The schemas of the state, read and ready, as far as they were needed lately. All HTTP threads
// share one, and none holds it while it reads a schema or judges by it.
class SchemaBook {
public:
    struct Verdict {
        statemachine::Ptr<statemachine::Schema> schema{};  // That governs the key; null: none does.
        std::vector<JsonSchema::Reason> reasons{};         // Empty: the value fits.
        // What it took to compile the schema first. That is no part of the value's effort: a
        // verdict must not depend on what this member has kept.
        std::uint64_t reading{};
        statemachine::Revision revision() const { return schema ? schema->revision : 0; }
    };
    Verdict judge(const core::Gateway::Schemas& schemas, std::string_view key,
                  std::string_view content_type, std::string_view value, Effort& effort);

    // That of the longest prefix.
    static statemachine::Ptr<statemachine::Schema> governing(const core::Gateway::Schemas& schemas,
                                                             std::string_view key);
    // A value whose type is not JSON, YAML or TOML is invalid.
    static std::vector<JsonSchema::Reason> judge(const JsonSchema& schema,
                                                 std::string_view content_type,
                                                 std::string_view value, Effort& effort);

    // What the last value took that was judged by it; 0 when that is not known.
    std::uint64_t last_effort(const statemachine::Schema& schema) const;

    // The book takes the memory that the state counts for its compiled schemas, and this much more.
    // Schemas with long patterns may have to be compiled again.
    static constexpr std::size_t extra_bytes = 16 << 20;
    std::size_t kept_bytes() const;

private:
    struct Read {
        explicit Read(Result<JsonSchema, Unfit> compiled) : schema(std::move(compiled)) {}

        Result<JsonSchema, Unfit> schema;
        std::atomic<std::uint64_t> last_effort{};
    };
    struct Kept {
        std::string prefix{};
        std::shared_ptr<Read> read{};
        std::size_t bytes{};
        std::uint64_t last_use{};
    };

    std::shared_ptr<Read> find(const statemachine::Schema& schema);  // Null: it is not kept.
    void keep(const core::Gateway::Schemas& schemas, const statemachine::Schema& schema,
              const std::shared_ptr<Read>& read);

    mutable std::mutex mutex_;
    std::map<statemachine::Revision, Kept> kept_;
    std::uint64_t uses_ = 0;
    std::size_t kept_bytes_ = 0;
};

}  // namespace gavel::api
