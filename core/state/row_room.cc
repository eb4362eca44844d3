#include "core/state/row_room.h"

#include <variant>

#include "statemachine/trees/staging.h"

namespace gavel::core {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

constexpr std::uint64_t page = 4'096;
constexpr std::uint64_t piece = page - 16;  // persistence/lmdb/record_table.h
constexpr std::uint64_t fixed = 256;        // Of a row beside its texts.

struct Content {
    std::uint64_t operator()(std::monostate) const { return 0; }
    std::uint64_t operator()(const Ptr<KeyValue>& value) const {
        return fixed + value->key.size() + value->value.size();
    }
    std::uint64_t operator()(const Ptr<PastVersion>& past) const {
        const auto* put = std::get_if<Ptr<KeyValue>>(&past->change);
        return fixed + (put != nullptr ? (*this)(*put) : 0);
    }
    std::uint64_t operator()(const Ptr<Change>& change) const {
        std::uint64_t bytes = fixed;
        for (const auto& event : change->events) {
            bytes += fixed;
            if (const auto* put = std::get_if<KeyPutEvent>(&event.body))
                bytes += (*this)(put->value);
        }
        return bytes;
    }
    std::uint64_t operator()(const Ptr<LogSegment>& segment) const {
        return fixed + segment->records.size();
    }
    std::uint64_t operator()(const Ptr<TaggedValue>& kept) const { return (*this)(kept->value); }
    std::uint64_t operator()(const Ptr<StagedPart>& part) const {
        std::uint64_t bytes = fixed;
        for (const PutOperation& put : part->puts) bytes += staged_bytes(put);
        return bytes;
    }
    std::uint64_t operator()(const Ptr<Schema>& schema) const {
        return fixed + schema->text.size();
    }
    std::uint64_t operator()(const Ptr<Session>& session) const {
        return fixed + session->metadata.size();
    }
    std::uint64_t operator()(const Ptr<Holder>& holder) const {
        return fixed + holder->details.metadata.size();
    }
    std::uint64_t operator()(const Ptr<Waiter>& waiter) const {
        return fixed + waiter->details.metadata.size() + waiter->caller.bytes();
    }
    std::uint64_t operator()(const Ptr<Job>& job) const {
        return fixed + job->lock.size() + job->forgotten.size();
    }
    std::uint64_t operator()(const Ptr<JobRun>& run) const {
        return fixed + run->lock.size() + run->label.size() + run->host.size();
    }
    std::uint64_t operator()(const Ptr<Policy>& policy) const {
        std::uint64_t bytes = fixed;
        for (const Rule& rule : policy->rules) bytes += rule.name.size();
        return bytes;
    }
    std::uint64_t operator()(const Ptr<Issuer>& issuer) const {
        std::uint64_t bytes =
            fixed + issuer->issuer.size() + issuer->audience.size() + issuer->keys.size();
        bytes += issuer->keys_url.size() + issuer->keys_ca.size() + issuer->name_claim.size();
        for (const PolicyGrant& grant : issuer->grants)
            bytes += grant.policy.size() + grant.claim_bytes();
        for (const ClaimRule& rule : issuer->rules) {
            bytes += rule.identity.size();
            for (const ClaimPattern& one : rule.claims)
                bytes += one.claim.size() + one.pattern.size();
        }
        return bytes;
    }
    template <class T>
    std::uint64_t operator()(const Ptr<T>&) const {
        return fixed;
    }
};

}  // namespace

std::uint64_t room_to_commit(const RowKey& key, const RowValue& value) {
    const std::uint64_t content = std::visit(Content{}, value);
    // These are appended, or change in place among many of their kind.
    const bool shares_its_leaf = key.table == Table::history || key.table == Table::requests;
    const std::uint64_t leaf = shares_its_leaf ? 0 : page;
    const std::uint64_t leaf_of_pieces = content > piece ? page : 0;
    const std::uint64_t pieces = (content + piece - 1) / piece;
    return leaf + leaf_of_pieces + (content > page / 2 ? pieces * page : content);
}

}  // namespace gavel::core
