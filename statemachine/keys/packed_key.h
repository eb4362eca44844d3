#pragma once

#include <array>
#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "base/bytes.h"
#include "statemachine/keys/key_view.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// The fields that many keys have alike, kept once for them.
struct KeyLabels : boost::intrusive_ref_counter<KeyLabels, boost::thread_unsafe_counter> {
    Bytes content_type{};
    Bytes author{};
    Bytes reason{};
    Bytes identity{};
    SessionId session{};
    Revision deleted_before{};
    Revision schema{};
    KeyMarks marks{};

    bool are_those_of(const KeyView& key) const;
};

// The labels that were made lately. Equal ones that are not found here cost only memory.
class LatestLabels {
public:
    boost::intrusive_ptr<const KeyLabels> of(const KeyView& key);

private:
    std::array<boost::intrusive_ptr<const KeyLabels>, 64> latest_{};
};

// A key in the table of keys, where there may be millions: one allocation with its name, of less
// than half the size of a KeyValue. A put changes it in place, so it never leaves the table's
// thread. Others get a copy.
class KeptKey {
public:
    struct Free {
        void operator()(KeptKey* key) const noexcept;
    };
    using Owned = std::unique_ptr<KeptKey, Free>;

    // It has only its name until set() is called.
    static Owned named(std::string_view name);
    // `value` has the bytes of `key.value`.
    void set(const KeyView& key, Bytes value, LatestLabels& labels);

    std::string_view name() const {
        const char* behind = reinterpret_cast<const char*>(this + 1);  // NOLINT
        const std::size_t size = static_cast<unsigned char>(behind[0]);
        if (size < long_name) return {behind + 1, size};
        return {behind + 2, size + static_cast<unsigned char>(behind[1])};
    }
    std::uint64_t bytes() const { return name().size() + value_.size(); }
    Revision modified() const { return modified_; }
    SessionId tied_to() const {
        return labels_->session != 0 ? labels_->session : labels_->marks.holder;
    }
    Ptr<KeyValue> copy() const;
    [[gnu::always_inline]] void prefetch_value() const { value_.prefetch(); }

private:
    // The size of the name and its bytes follow the object. From here on the size is the sum of two
    // bytes.
    static constexpr std::size_t long_name = 255;

    KeptKey() = default;

    Bytes value_{};
    boost::intrusive_ptr<const KeyLabels> labels_{};
    Revision created_{};
    Revision modified_{};
    std::uint64_t version_{};
    TimeMs modified_at_{};
};

}  // namespace gavel::statemachine
