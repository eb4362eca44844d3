#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "persistence/state/state_store.h"
#include "proto/codec.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel::persistence {

// A store that uses row files, together with a model of its rows.
class StateInFiles : public testing::Test {
protected:
    using Model = std::map<statemachine::RowKey, std::string>;
    // Maps each key to the size of its new value, or to nothing for a deletion.
    using Changes = std::map<std::string, std::optional<std::size_t>>;

    StateStore& open() {
        store_.reset();
        return store_.emplace(
            StateStore::open({.folder = folder.path(), .owner = owner, .map_bytes = small_map})
                .value());
    }
    StateStore& store() { return store_ ? *store_ : open(); }
    void close() { store_.reset(); }

    std::vector<statemachine::Row> rows_for(const Changes& changes) {
        std::vector<statemachine::Row> rows;
        ++slot;
        for (const auto& [key, size] : changes) {
            statemachine::Row& row =
                rows.emplace_back(statemachine::Row{{statemachine::Table::keys, key}, {}});
            model.erase(row.key);
            if (!size) continue;
            row.value = std::make_shared<const statemachine::KeyValue>(statemachine::KeyValue{
                .key = key, .value = std::string(*size, 'v'), .modified = slot});
            model[row.key] = proto::encode(row.value);
        }
        return rows;
    }
    void commit(const Changes& changes) {
        const auto rows = rows_for(changes);
        store().commit(rows, {.slot = {slot}});
    }
    void replace(const Changes& changes) {
        model.clear();
        const auto rows = rows_for(changes);
        store().replace(rows, {.slot = {slot}});
    }
    void tidy() {
        while (store().wants_tidying()) store().tidy();
    }

    static Changes many(std::size_t count, std::optional<std::size_t> size) {
        Changes changes;
        for (std::size_t key = 0; key < count; ++key) changes["k" + std::to_string(key)] = size;
        return changes;
    }

    static std::string load_error(const StateStore& state) {
        const auto globals = state.load([](const statemachine::Row&) {});
        return globals ? "" : globals.error().what;
    }
    static Model read_whole(StateReader& reader, std::size_t piece_bytes = 100'000) {
        Model found;
        for (statemachine::RowKey after;; after = found.rbegin()->first) {
            const auto piece = reader.read(after, piece_bytes).value();
            for (const auto& row : piece.rows) {
                EXPECT_TRUE(found.empty() || found.rbegin()->first < row.key);
                found[row.key] = row.value;
            }
            if (piece.last) return found;
        }
    }
    void expect_model(const StateStore& state) const {
        Model found;
        const auto globals = state.load(
            [&](const statemachine::Row& row) { found[row.key] = proto::encode(row.value); });
        ASSERT_TRUE(globals) << globals.error().what;
        EXPECT_EQ(globals->value_or(statemachine::Globals{}).slot.number, slot);
        EXPECT_TRUE(found == model) << found.size() << " rows for " << model.size();
    }

    std::filesystem::path path_of(const std::string& name) const {
        return folder.path() / "state" / name;
    }
    std::set<std::string> names() const {
        std::set<std::string> found;
        for (const auto& entry : std::filesystem::directory_iterator(path_of(""))) {
            const std::string name = entry.path().filename();
            if (name.contains(".rows")) found.insert(name);
        }
        return found;
    }
    std::uint64_t bytes_of_files() const {
        std::uint64_t bytes = 0;
        for (const auto& name : names()) bytes += std::filesystem::file_size(path_of(name));
        return bytes;
    }

    ScratchFolder folder;
    Identity owner = sample_identity();
    Model model;
    statemachine::Revision slot = 0;

private:
    std::optional<StateStore> store_;
};

}  // namespace gavel::persistence
