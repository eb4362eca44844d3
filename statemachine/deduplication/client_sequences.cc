#include "statemachine/deduplication/client_sequences.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "base/hash.h"
#include "base/invariant.h"

namespace gavel::statemachine {
namespace {

constexpr std::string_view sequenced_key_prefix = "gavel-seq.";
constexpr std::size_t client_id_bytes_min = 16;
constexpr std::size_t client_id_bytes_max = 64;
constexpr std::size_t nonce_bytes_max = 32;

// Removes the text up to the next dot, and that dot.
std::string_view take_key_part(std::string_view& rest) {
    const std::string_view part = rest.substr(0, rest.find('.'));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    return part;
}

bool is_random_id(std::string_view text, std::size_t min_length, std::size_t max_length) {
    // A table has no branches, which random characters would mispredict.
    static constexpr auto allowed = [] {
        std::array<bool, 256> table{};
        for (const char c :
             std::string_view("-_0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"))
            table.at(static_cast<unsigned char>(c)) = true;
        return table;
    }();
    return text.size() >= min_length && text.size() <= max_length &&
           std::ranges::all_of(text, [](unsigned char c) { return allowed[c]; });
}

std::optional<std::uint64_t> parse_decimal(std::string_view text) {
    std::uint64_t number = 0;
    const char* end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data(), end, number);
    if (parsed.ec != std::errc{} || parsed.ptr != end) return std::nullopt;
    return number;
}

// An identity whose limit was lowered gives up two clients for each new one.
constexpr std::size_t clients_given_up_max = 2;

WriteName floor_name(IdentityId owner) { return {.owner = owner}; }

bool is_floor(const WriteName& name) { return name == floor_name(name.owner); }

WriteName client_name(IdentityId owner, const SequencedKey& key) {
    WriteName name = write_name(owner, key.client);
    if (is_floor(name)) name.low = 1;
    return name;
}

std::uint64_t with_nonce(std::uint64_t fingerprint, const SequencedKey& key) {
    return key.nonce.empty() ? fingerprint : hash64(key.nonce, fingerprint);
}

}  // namespace

std::optional<SequencedKey> parse_sequenced_key(std::string_view key) {
    if (!key.starts_with(sequenced_key_prefix)) return std::nullopt;
    key.remove_prefix(sequenced_key_prefix.size());
    const auto dots = std::ranges::count(key, '.');
    const std::string_view client = take_key_part(key);
    const auto sequence = parse_decimal(take_key_part(key));
    const auto revision = parse_decimal(take_key_part(key));
    if (!is_random_id(client, client_id_bytes_min, client_id_bytes_max)) return std::nullopt;
    if (!sequence || *sequence == 0 || !revision) return std::nullopt;
    if (dots > 2 && !is_random_id(key, 1, nonce_bytes_max)) return std::nullopt;
    return SequencedKey{
        .client = client, .sequence = *sequence, .revision = *revision, .nonce = key};
}

admission::Decision ClientSequences::admit(Step& step, const SequencedKey& key,
                                           std::uint64_t fingerprint,
                                           const admission::Terms& terms) {
    const std::uint64_t expected = with_nonce(fingerprint, key);
    const admission::Record admitted{.client = client_name(step.owner(), key),
                                     .sequence = key.sequence,
                                     .fingerprint = expected};
    const auto latest = records_.find(admitted.client);
    if (latest && key.sequence == latest->sequence) {
        if (latest->fingerprint != expected) return admission::Refuse{IdempotencyKeyReused{}};
        return admission::Repeat{fingerprint, latest->revision, latest->outcome};
    }
    if (step.owner() != anonymous_id) {
        // The client may have sent its first attempt before it had a token.
        const auto earlier = records_.find(client_name(anonymous_id, key));
        if (earlier && key.sequence == earlier->sequence && expected == earlier->fingerprint) {
            return admission::Repeat{fingerprint, earlier->revision, earlier->outcome};
        }
        if (earlier && key.sequence < earlier->sequence) {
            return admission::Refuse{IdempotencyKeyExpired{}};
        }
    }
    if (latest && key.sequence < latest->sequence) {
        return admission::Refuse{IdempotencyKeyExpired{}};
    }
    // The floor would not protect a write that executes below the revision in its key.
    if (key.revision >= step.revision) return admission::Refuse{IdempotencyKeyExpired{}};
    if (latest) return admitted;
    const Summary floor = floor_of(step.owner());
    if (key.revision < floor.revision) {
        return admission::Refuse{IdempotencyKeyExpired{retained(step.age_clock, floor.at)}};
    }
    if (fits_allowance(step)) return admitted;
    if (terms.is_idempotent) return admission::SkipRecord{};
    return admission::Refuse{LimitReached{LimitReached::What::own_clients}};
}

ClientSequences::Summary ClientSequences::floor_of(IdentityId owner) const {
    const auto own = records_.summary(floor_name(owner));
    if (own && own->revision > globals_.clients_floor) return *own;
    return {.revision = globals_.clients_floor, .at = globals_.clients_floor_at};
}

// A write's time is the leader's last clock reading before it, which is seconds old if the leader
// was paused. Only a later reading is certainly after the evicted writes.
DurationMs ClientSequences::retained(TimeMs now, TimeMs floor_at) const {
    return now - records_.first_time_after(floor_at).value_or(now);
}

// Evicting a recent client would make the outcomes of the identity's retries unknown, so a new
// client is refused instead.
bool ClientSequences::fits_allowance(Step& step) {
    const std::uint64_t allowed = step.allowance().clients;
    if (allowed == 0) return true;
    for (std::size_t given_up = 0; given_up < clients_given_up_max; ++given_up) {
        if (count_of(step.owner()) < allowed) break;
        const auto oldest = oldest_client_of(step.owner());
        if (!oldest || step.age_clock - oldest->at < limits_.idempotency_least_ms) return false;
        evict(step, *oldest);
    }
    return true;
}

std::size_t ClientSequences::count_of(IdentityId owner) const {
    return records_.count_of(owner) - (records_.summary(floor_name(owner)) ? 1 : 0);
}

std::optional<ClientSequences::Summary> ClientSequences::oldest_client_of(IdentityId owner) const {
    const auto oldest = records_.oldest_of(owner);
    return oldest && is_floor(oldest->name) ? records_.oldest_of(owner, oldest->revision) : oldest;
}

void ClientSequences::record(Step& step, const admission::Record& admitted,
                             const Outcome& outcome) {
    records_.put(step, {.name = admitted.client,
                        .sequence = admitted.sequence,
                        .fingerprint = admitted.fingerprint,
                        .revision = step.revision,
                        .at = step.age_clock,
                        .outcome = outcome});
    while (records_.bytes(KeyPool::shared) > limits_.client_bytes) evict_from_full_table(step);
}

// Records that are a day old go first, so that those of removed identities do not stay forever.
void ClientSequences::evict_from_full_table(Step& step) {
    const Summary oldest = records_.oldest().value_or(Summary{});
    const bool is_stale = step.age_clock - oldest.at >= limits_.idempotency_ms;
    const auto client = is_stale ? std::nullopt : oldest_client_of(records_.heaviest_owner());
    if (client) {
        evict(step, *client);
    } else {
        evict_below_common_floor(step, oldest);
    }
}

void ClientSequences::evict(Step& step, const Summary& client) {
    if (client.name.owner == anonymous_id) return evict_below_common_floor(step, client);
    const WriteName name = floor_name(client.name.owner);
    if (!records_.summary(name)) ++floor_count_;
    records_.erase(step, client.revision);
    records_.put(step, {.name = name, .sequence = 1, .revision = client.revision, .at = client.at});
}

void ClientSequences::evict_below_common_floor(Step& step, const Summary& record) {
    globals_.clients_floor = std::max(globals_.clients_floor, record.revision);
    globals_.clients_floor_at = std::max(globals_.clients_floor_at, record.at);
    if (is_floor(record.name)) --floor_count_;
    records_.erase(step, record.revision);
}

void ClientSequences::load(const WriteRecord& record) {
    if (is_floor(record.name)) ++floor_count_;
    records_.load(record);
}

void ClientSequences::check_invariants() const {
    records_.check_invariants();
    const auto oldest = records_.oldest_of(anonymous_id);
    invariant(!oldest || oldest->revision > globals_.clients_floor,
              "the records of anonymous clients are above their floor");
}

}  // namespace gavel::statemachine
