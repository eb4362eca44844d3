#include "persistence/new_member.h"

#include <sys/resource.h>

#include <algorithm>

#include "persistence/folder.h"
#include "persistence/log/log_store.h"
#include "persistence/lmdb/owner.h"
#include "persistence/state/state_store.h"

namespace gavel::persistence {
namespace {

// Each start chooses its own map. This one only has to fit beside what the process holds.
std::uint64_t within_address_space(std::uint64_t map_bytes) {
    rlimit limit{};
    if (::getrlimit(RLIMIT_AS, &limit) != 0) return map_bytes;
    return std::min<std::uint64_t>(map_bytes, limit.rlim_cur / 4 >> 20U << 20U);
}

}  // namespace

std::optional<StorageError> unfit_for_state(const std::filesystem::path& given) {
    const std::filesystem::path folder = plain(given);
    if (has_environment(folder, "log")) {
        return in(folder, {"the directory already belongs to a member; use an empty directory"});
    }
    return unfit_for_new_member(folder);
}

std::optional<StorageError> make_member(const NewMember& member,
                                        std::span<const statemachine::Row> rows,
                                        const statemachine::Globals& globals) {
    const std::filesystem::path folder = plain(member.folder);
    if (auto error = unfit_for_state(folder)) return error;
    if (auto error = make_folder(folder)) return error;
    {
        const auto lock = FolderLock::take(folder);
        if (!lock) return lock.error();
        auto state = StateStore::open({.folder = folder, .owner = member.identity});
        if (!state) return state.error();
        state->replace(rows, globals);
        if (auto error = sync_folder(folder)) return error;
    }
    LogStore::Options place{.folder = folder, .refuse = {}, .beside_state = true};
    place.map_bytes = within_address_space(place.map_bytes);
    const auto log = LogStore::open(place, member.identity);
    if (!log) return log.error();
    return sync_folder(folder);
}

}  // namespace gavel::persistence
