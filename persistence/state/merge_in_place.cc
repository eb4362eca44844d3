#include "persistence/state/merge_in_place.h"

#include <cstddef>
#include <memory>
#include <utility>

#include "persistence/state/merge_progress.h"

namespace gavel::persistence {
namespace {

bool add_to_part(RowFolder& folder, const Seal& seal, RowChain& chain, const RowFile& part,
                 const RowFiles& sources, std::uint64_t bytes, const YieldHook& yield) {
    Descriptor writable = folder.open_to_write(part.name());
    if (writable.get() < 0) return false;
    RowFileWriter writer(folder, seal, part, std::move(writable));
    MergedRows rows(sources, MergedRows::Deletions::shown);
    MergeProgress progress;
    for (WorkMeter meter(yield); !rows.at_end(); rows.next()) {
        if (!progress.last_name.empty() && rows.bytes_passed() >= bytes) break;
        if (!rows.row().is_deleted) writer.add(rows.row());
        progress.last_name = rows.row().name;
        meter.count_row(rows.row().record.size());
    }
    if (rows.at_end()) {
        auto file = writer.finish(part.metadata());
        if (file->is_removed()) return false;
        chain.add(std::move(file));
        return true;
    }
    progress.part = writer.sync_part();
    for (std::size_t at = 0; at < sources.size(); ++at)
        progress.sources.push_back({sources[at]->commits(), rows.start_offset(at)});
    if (progress.part->is_removed() || !progress.write(folder, seal)) return false;
    writer.keep_part();
    chain.advance(progress);
    return true;
}

bool begin_in_place(RowFolder& folder, const Seal& seal, RowChain& chain, std::uint64_t bytes,
                    const YieldHook& yield) {
    const RowFiles sources = chain.files();
    if (sources.size() < 2) return false;
    const auto part = RowFile::create_part(folder, {1, sources.back()->commits().last},
                                           sources.back()->metadata());
    try {
        if (folder.punch_hole(part->name(), 1)) {
            // The part file's name must be durable before a progress file refers to it.
            folder.sync();
            if (add_to_part(folder, seal, chain, *part, sources, bytes, yield)) return true;
        }
    } catch (...) {
        folder.remove(part->name());
        throw;
    }
    folder.remove(part->name());
    return false;
}

}  // namespace

bool merge_step_in_place(RowFolder& folder, const Seal& seal, RowChain& chain, std::uint64_t bytes,
                         const YieldHook& yield) {
    const auto count = static_cast<std::ptrdiff_t>(chain.files_in_place());
    if (count == 0) return begin_in_place(folder, seal, chain, bytes, yield);
    const RowFiles files = chain.files();
    const RowFiles sources(files.begin() + 1, files.begin() + count);
    return add_to_part(folder, seal, chain, *files.front(), sources, bytes, yield);
}

}  // namespace gavel::persistence
