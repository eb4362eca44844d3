#include "cli/output/table.h"

#include <algorithm>
#include <ostream>
#include <string_view>

#include "cli/common/text.h"
#include "cli/context.h"
#include "cli/output/streams.h"

namespace gavel::cli {
namespace {

constexpr std::size_t column_gap = 2;
constexpr std::size_t table_block_bytes = 16 << 10;

}  // namespace

Table::Table(const std::vector<std::string>& headings) : columns_(headings.size()) {
    std::vector<Cell> cells;
    cells.reserve(headings.size());
    for (const auto& heading : headings) cells.emplace_back(heading, Tone::heading);
    add(cells);
    for (auto& column : columns_) column.has_text = false;
}

void Table::add(const std::vector<Cell>& cells) {
    if (blocks_.empty() || blocks_.back().text.size() >= table_block_bytes) blocks_.emplace_back();
    Block& block = blocks_.back();
    const Cell none;
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        const Cell& cell = i < cells.size() ? cells[i] : none;
        const std::size_t shown = append_printable(block.text, cell.text);
        block.cells.push_back({static_cast<std::uint32_t>(block.text.size()),
                               static_cast<std::uint32_t>(shown), cell.tone});
        columns_[i].width = std::max(columns_[i].width, shown);
        columns_[i].has_text = columns_[i].has_text || shown > 0;
    }
}

void Table::hide_column_if_empty(std::size_t column) {
    columns_[column].is_hidden = !columns_[column].has_text;
}

void Table::append_row(std::string& out, const Block& block, std::size_t first_cell,
                       const std::vector<std::size_t>& shown, bool color) const {
    for (const std::size_t column : shown) {
        const std::size_t at = first_cell + column;
        const StoredCell& cell = block.cells[at];
        const std::size_t begin = at == 0 ? 0 : block.cells[at - 1].end;
        const auto text = std::string_view(block.text).substr(begin, cell.end - begin);
        if (color)
            out += painted(std::string(text), cell.tone, color);
        else
            out += text;
        out.append(columns_[column].width - cell.width + column_gap, ' ');
    }
    out.erase(out.find_last_not_of(' ') + 1);
    out += '\n';
}

void Table::print(std::ostream& out, bool color, std::size_t width_max) const {
    std::vector<std::vector<std::size_t>> parts;
    for (std::size_t i = 0, used = 0; i < columns_.size(); ++i) {
        if (columns_[i].is_hidden) continue;
        if (parts.empty()) {
            parts.emplace_back();
        } else if (width_max != 0 && used + columns_[i].width > width_max &&
                   parts.back().size() > 1) {
            const std::size_t first = parts.front().front();
            parts.push_back({first});
            used = columns_[first].width + column_gap;
        }
        parts.back().push_back(i);
        used += columns_[i].width + column_gap;
    }
    std::string lines;
    for (const auto& part : parts) {
        if (&part != &parts.front()) out << '\n';
        for (const Block& block : blocks_) {
            lines.clear();
            for (std::size_t first = 0; first < block.cells.size(); first += columns_.size())
                append_row(lines, block, first, part, color);
            out << Verbatim{lines};
        }
    }
}

void Table::print(const Context& context) const {
    print(context.out, context.color, context.columns);
}

}  // namespace gavel::cli
