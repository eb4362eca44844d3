// These targets cover the journal and backups. They add the checksums themselves, because the
// fuzzer would never find a valid one.

#include <fstream>

#include "base/framed_file.h"
#include "cli/commands/backup_directory.h"
#include "daemon/node/backup.h"
#include "persistence/log/journal.h"
#include "proto/codec.h"
#include "statemachine/rows/row_hash.h"
#include "tests/fuzz/samples.h"
#include "tests/fuzz/target.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel::fuzz {
namespace {

using persistence::Journal;

const std::filesystem::path& scratch() {
    static const persistence::ScratchFolder folder;
    return folder.path();
}

// Each part of the input is one of these: 'B' and a batch; 'T' to switch to the other half; or 'D',
// a block, an offset in it, and the bytes that overwrite that offset.
void read_journal(std::string_view input) {
    Journal::make(scratch());
    Journal journal = Journal::open(scratch(), "owner", 7).value();
    std::vector<Journal::Batch> written;
    std::vector<std::string_view> damage;
    for (bool has_turned = false; !input.empty() && written.size() < 32;) {
        const std::string_view part = take_until(input, part_mark);
        if (part.starts_with('D') && part.size() > 3) damage.push_back(part.substr(1));
        if (part.starts_with('T') && !std::exchange(has_turned, true)) journal.turn();
        if (!part.starts_with('B') || !journal.has_room(part.size())) continue;
        written.push_back({written.size() + 1, std::string(part)});
        journal.append(written.size(), part);
    }
    std::fstream file(scratch() / "journal", std::ios::binary | std::ios::in | std::ios::out);
    for (const std::string_view one : damage) {
        const std::size_t block = static_cast<unsigned char>(one[0]);
        const std::size_t at =
            block / 128 * Journal::half_bytes + block % 128 * Journal::block_bytes;
        file.seekp(static_cast<std::streamoff>(at + static_cast<unsigned char>(one[1])));
        file << one.substr(2, 3 * mib);
    }
    file.close();

    const auto found = Journal::open(scratch(), "owner", 7).value().read(0);
    if (damage.empty() || (damage.size() == 1 && damage.front().size() < 2'000)) {
        demand(found && *found == written, "one damaged block loses no batch");
    }
    if (!found) return;
    demand(found->size() <= written.size(), "no batch is made up");
    written.resize(found->size());
    demand(*found == written, "what is read was written, and nothing between is missing");
}

std::string parts_of(const Inputs& parts) {
    std::string input;
    for (const std::string& part : parts) input.append(part) += part_mark;
    return input;
}

Inputs some_journals() { return {parts_of({"Bone", "Btwo", "T", "Bthree", "D\2\1damage"})}; }

Inputs extreme_journals() {
    // Each block claims to begin a batch of 1 MiB.
    std::string claim = persistence::packed(1) + persistence::packed(mib);
    claim.resize(Journal::block_bytes);
    return {parts_of({'B' + std::string(Journal::half_bytes / 2 - 100, 'a')}),
            parts_of({"Bone", std::string("D\0\0", 3) + repeated(claim, 700)})};
}

// Each part of the input is a frame's kind and its content. An input that starts with '!' is the
// file itself.
void load_backup(std::string_view input) {
    FrameWriter frames;
    std::string bytes = frames.begin();
    if (input.starts_with('!')) {
        bytes = input.substr(1);
    } else {
        while (!input.empty()) {
            const std::string_view part = take_until(input, part_mark);
            if (!part.empty()) bytes += frames.frame(part.front(), part.substr(1));
        }
        bytes += frames.end();
    }
    persistence::write_file(scratch() / "backup", bytes);
    const auto backup = daemon::read_backup(scratch() / "backup");
    const auto summary = cli::summarise_backup(scratch() / "backup");
    demand(!backup || summary, "the CLI reads every backup that can be restored");
    if (backup && !backup->without_rules) {
        demand(backup->state.hash() == backup->hash, "a backup holds the state that it names");
    }
}

void append_sized(std::string& onto, std::string_view text) {
    append_u32(onto, static_cast<std::uint32_t>(text.size()));
    onto += text;
}

Inputs frames_of(const Sample& sample) {
    std::string rows{Frame::rows};
    for (const auto& [key, value] : sample.rows) {
        rows += static_cast<char>(key.table);
        append_sized(rows, key.key);
        append_sized(rows, proto::encode(value));
    }
    std::string globals{Frame::globals};
    append_u64(globals, statemachine::state_hash(sample.globals));
    return {"Hformat_level=1\ncluster_id=c0ffee\nalpha=2\nmember_id=1\nname=n1\nrevision=" +
                std::to_string(sample.globals.slot.number) + '\n',
            rows, globals + proto::encode(sample.globals)};
}

Inputs some_backups() {
    Inputs inputs;
    for (const Sample& sample : samples()) inputs.push_back(parts_of(frames_of(sample)));
    FrameWriter frames;
    inputs.push_back('!' + frames.begin() + frames.frame(Frame::header, "name=n1\n"));
    inputs.back() += frames.end();
    return inputs;
}

Inputs extreme_backups() {
    const Inputs frames = frames_of(samples().front());
    return {'!' + FrameWriter().begin() + std::string(mib, '\xFF'),
            'H' + numbered("", "=\n", 100'000),
            parts_of({frames[0]}) + repeated(parts_of({"R"}), 100'000),
            parts_of({frames[0]}) + repeated(parts_of({frames[1]}), 300)};
}

}  // namespace

Target journal_target() { return {"journal", read_journal, some_journals, extreme_journals}; }
Target backup_target() { return {"backup", load_backup, some_backups, extreme_backups}; }

}  // namespace gavel::fuzz
