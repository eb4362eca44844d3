#include "persistence/state/merge_progress.h"

#include <unistd.h>

#include <cerrno>

#include "persistence/failure.h"

namespace gavel::persistence {

std::string MergeNote::file_name(Commits commits) {
    return commits.file_name().append(note_ending);
}

MergeNote MergeNote::read(const RowFolder& folder, const Seal& seal, Commits commits) {
    const std::string name = file_name(commits);
    const Descriptor file = folder.open(name);
    const std::string stored = read_exactly(file, name, 0, size_of(file));
    const auto payload = seal.open(name, stored);
    if (!payload) throw DamagedFile{name};
    Unpacker fields(*payload);
    const std::uint64_t part_bytes = fields.number();
    const std::string index = fields.text();
    MergeNote note{.part = RowFile::open_part(folder, commits, part_bytes, index),
                   .last_name = fields.text()};
    while (fields.ok() && !fields.complete()) {
        note.sources.push_back({.commits = {.first = fields.number(), .last = fields.number()},
                                .rest_at = fields.number()});
    }
    if (!fields.ok()) throw DamagedFile{name};
    return note;
}

bool MergeNote::write(RowFolder& folder, const Seal& seal) const {
    std::string payload;
    append_number(payload, part->bytes());
    append_text(payload, part->packed_index());
    append_text(payload, last_name);
    for (const auto& [commits, rest_at] : sources) {
        for (const std::uint64_t number : {commits.first, commits.last, rest_at})
            append_number(payload, number);
    }
    const std::string name = file_name(part->commits());
    std::string stored(Seal::bytes + payload.size(), '\0');
    seal.write(stored.data(), name, payload);

    const std::string draft_name = part->commits().file_name().append(draft_ending);
    try {
        const Descriptor file = folder.create(draft_name);
        folder.write(file, stored, 0);
        folder.forget_draft(stored.size());
        if (::fdatasync(file.get()) != 0) throw DiskError{"sync the compaction record", errno};
        return folder.rename(draft_name, name);
    } catch (const DiskError&) {
        folder.remove(draft_name);
        throw;
    }
}

}  // namespace gavel::persistence
