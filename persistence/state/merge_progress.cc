#include "persistence/state/merge_progress.h"

#include <unistd.h>

#include <cerrno>

#include "persistence/failure.h"

namespace gavel::persistence {

std::string MergeProgress::file_name(Commits commits) {
    return commits.file_name().append(progress_suffix);
}

MergeProgress MergeProgress::read(const RowFolder& folder, const Seal& seal, Commits commits) {
    const std::string name = file_name(commits);
    const Descriptor file = folder.open(name);
    const std::string stored = read_exactly(file, name, 0, size_of(file));
    const auto payload = seal.open(name, stored);
    if (!payload) throw CorruptFile{name};
    Unpacker fields(*payload);
    const std::uint64_t part_bytes = fields.number();
    const std::string index = fields.text();
    MergeProgress progress{.part = RowFile::open_part(folder, commits, part_bytes, index),
                           .last_name = fields.text()};
    while (fields.ok() && !fields.complete()) {
        progress.sources.push_back({.commits = {.first = fields.number(), .last = fields.number()},
                                    .start_offset = fields.number()});
    }
    if (!fields.ok()) throw CorruptFile{name};
    return progress;
}

bool MergeProgress::write(RowFolder& folder, const Seal& seal) const {
    std::string payload;
    append_number(payload, part->bytes());
    append_text(payload, part->packed_index());
    append_text(payload, last_name);
    for (const auto& [commits, start_offset] : sources) {
        for (const std::uint64_t number : {commits.first, commits.last, start_offset})
            append_number(payload, number);
    }
    const std::string name = file_name(part->commits());
    std::string stored(Seal::bytes + payload.size(), '\0');
    seal.write(stored.data(), name, payload);

    const std::string temporary_name = part->commits().file_name().append(temporary_suffix);
    try {
        const Descriptor file = folder.create(temporary_name);
        folder.write(file, stored, 0);
        folder.reserve().subtract_pending(stored.size());
        if (::fdatasync(file.get()) != 0) throw DiskError{"sync the compaction record", errno};
        return folder.rename(temporary_name, name);
    } catch (const DiskError&) {
        folder.remove(temporary_name);
        throw;
    }
}

}  // namespace gavel::persistence
