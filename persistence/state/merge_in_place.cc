#include "persistence/state/merge_in_place.h"

#include <cstddef>
#include <memory>
#include <utility>

#include "persistence/state/merge_progress.h"

namespace gavel::persistence {
namespace {

bool add_to_part(RowFolder& folder, const Seal& seal, RowChain& chain, const RowFile& part,
                 const RowFiles& sources, std::uint64_t bytes, const Between& between) {
    Descriptor writable = folder.open_to_write(part.name());
    if (writable.get() < 0) return false;
    RowDraft draft(folder, seal, part, std::move(writable));
    MergedRows rows(sources, MergedRows::Gone::shown);
    MergeNote note;
    for (WorkMeter meter(between); !rows.has_ended(); rows.next()) {
        if (!note.last_name.empty() && rows.bytes_passed() >= bytes) break;
        if (!rows.row().is_gone) draft.add(rows.row());
        note.last_name = rows.row().name;
        meter.count_row(rows.row().record.size());
    }
    if (rows.has_ended()) {
        auto file = draft.finish(part.ending());
        if (file->is_removed()) return false;
        chain.add(std::move(file));
        return true;
    }
    note.part = draft.sync_part();
    for (std::size_t at = 0; at < sources.size(); ++at)
        note.sources.push_back({sources[at]->commits(), rows.rest_at(at)});
    if (note.part->is_removed() || !note.write(folder, seal)) return false;
    draft.keep_part();
    chain.advance(note);
    return true;
}

bool begin_in_place(RowFolder& folder, const Seal& seal, RowChain& chain, std::uint64_t bytes,
                    const Between& between) {
    const RowFiles sources = chain.files();
    if (sources.size() < 2) return false;
    const auto part =
        RowFile::create_part(folder, {1, sources.back()->commits().last}, sources.back()->ending());
    try {
        if (folder.free_front(part->name(), 1)) {
            // The part file's name must be durable before a progress file refers to it.
            folder.sync();
            if (add_to_part(folder, seal, chain, *part, sources, bytes, between)) return true;
        }
    } catch (...) {
        folder.remove(part->name());
        throw;
    }
    folder.remove(part->name());
    return false;
}

}  // namespace

bool merge_a_step_in_place(RowFolder& folder, const Seal& seal, RowChain& chain,
                           std::uint64_t bytes, const Between& between) {
    const auto count = static_cast<std::ptrdiff_t>(chain.files_in_place());
    if (count == 0) return begin_in_place(folder, seal, chain, bytes, between);
    const RowFiles files = chain.files();
    const RowFiles sources(files.begin() + 1, files.begin() + count);
    return add_to_part(folder, seal, chain, *files.front(), sources, bytes, between);
}

}  // namespace gavel::persistence
