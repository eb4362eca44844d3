#pragma once

#include <cstddef>
#include <cstdint>
#include <iosfwd>
#include <string>
#include <utility>
#include <vector>

#include "cli/common/tone.h"

namespace gavel::cli {

struct Context;

struct Cell {
    Cell(std::string shown = {}, Tone its_tone = Tone::plain)
        : text(std::move(shown)), tone(its_tone) {}
    Cell(const char* shown) : text(shown) {}

    std::string text;
    Tone tone = Tone::plain;
};

// Rows under headings, columns as wide as they need to be, two spaces between them.
class Table {
public:
    explicit Table(const std::vector<std::string>& headings);
    void add(const std::vector<Cell>& cells);
    void hide_column_if_empty(std::size_t column);
    // Columns beyond the width go into further tables, each with the first column again. 0: any
    // width will do.
    void print(std::ostream& out, bool color, std::size_t width_max = 0) const;
    void print(const Context& context) const;

private:
    struct StoredCell {
        std::uint32_t end;  // This is an offset in the text of the block.
        std::uint32_t width;
        Tone tone;
    };
    // A table may have millions of rows, so their cells share a few large allocations.
    struct Block {
        std::string text;
        std::vector<StoredCell> cells;
    };
    struct ColumnState {
        std::size_t width = 0;
        bool has_text = false;  // The heading does not count.
        bool is_hidden = false;
    };

    void append_row(std::string& out, const Block& block, std::size_t first_cell,
                    const std::vector<std::size_t>& shown, bool color) const;

    std::vector<ColumnState> columns_;
    std::vector<Block> blocks_;
};

}  // namespace gavel::cli
