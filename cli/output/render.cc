#include "cli/output/render.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>

#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/output/streams.h"

namespace gavel::cli {

Table::Table(const std::vector<std::string>& headings)
    : rows_{std::vector<Cell>(headings.begin(), headings.end())} {
    for (auto& cell : rows_.front()) cell = {printable(cell.text), Tone::heading};
}

void Table::add(std::vector<Cell> cells) {
    for (auto& cell : cells) cell.text = printable(cell.text);
    cells.resize(rows_.front().size());
    rows_.push_back(std::move(cells));
}

void Table::remove_column_if_empty(std::size_t column) {
    const auto has_text = [column](const auto& row) { return !row[column].text.empty(); };
    if (std::any_of(rows_.begin() + 1, rows_.end(), has_text)) return;
    for (auto& row : rows_) row.erase(row.begin() + static_cast<std::ptrdiff_t>(column));
}

void Table::print(std::ostream& out, bool color, std::size_t width_max) const {
    constexpr std::size_t gap = 2;
    std::vector<std::size_t> widths(rows_.front().size());
    for (const auto& row : rows_) {
        for (std::size_t i = 0; i < row.size(); ++i) {
            widths[i] = std::max(widths[i], width(row[i].text));
        }
    }
    std::vector<std::vector<std::size_t>> parts{{0}};
    for (std::size_t i = 1, used = widths.empty() ? 0 : widths[0]; i < widths.size(); ++i) {
        if (width_max != 0 && used + gap + widths[i] > width_max && parts.back().size() > 1) {
            parts.push_back({0});
            used = widths[0];
        }
        parts.back().push_back(i);
        used += gap + widths[i];
    }
    for (const auto& part : parts) {
        if (&part != &parts.front()) out << '\n';
        for (const auto& row : rows_) {
            std::string line;
            for (const std::size_t i : part) {
                // The width is that of the text: what paints it takes no room.
                line += painted(row.at(i).text, row.at(i).tone, color);
                line.append(widths[i] - width(row[i].text) + gap, ' ');
            }
            line.erase(line.find_last_not_of(' ') + 1);
            out << Verbatim{line} << '\n';
        }
    }
}

Column column(std::string heading, std::string member,
              std::function<Tone(const std::string&)> tone) {
    return {
        std::move(heading),
        [member = std::move(member)](const nlohmann::json& item) { return text_of(item, member); },
        std::move(tone)};
}

Column column_or(std::string heading, std::string member, std::string otherwise) {
    auto cell = [member = std::move(member),
                 otherwise = std::move(otherwise)](const nlohmann::json& item) {
        const std::string text = text_of(item, member);
        return text.empty() ? otherwise : text;
    };
    return {std::move(heading), std::move(cell)};
}

Column optional_column(std::string heading, std::string member) {
    return {std::move(heading), column({}, std::move(member)).cell, {}, true};
}

ListPrinter::ListPrinter(const Context& context, std::vector<Column> columns, std::string name)
    : context_(context), columns_(std::move(columns)), name_(std::move(name)) {
    std::vector<std::string> headings;
    for (const auto& column : columns_) headings.push_back(column.heading);
    table_ = Table(headings);
}

void ListPrinter::add(const nlohmann::json& items) {
    if (context_.format == Format::json && !items.empty()) {
        const std::string array = write_json(items, 2);
        elements_.push_back(array.substr(1, array.size() - 3));  // Without "[" and "\n]".
        return;
    }
    for (const auto& item : items) {
        if (context_.format != Format::table) {
            lines_.push_back(context_.format == Format::jsonl ? write_json(item)
                                                              : text_of(item, name_));
            continue;
        }
        std::vector<Cell> cells;
        cells.reserve(columns_.size());
        for (const auto& column : columns_) {
            Cell& cell = cells.emplace_back(column.cell(item));
            if (column.tone) cell.tone = column.tone(cell.text);
        }
        table_.add(std::move(cells));
    }
}

void ListPrinter::finish() {
    for (std::size_t i = columns_.size(); i-- > 0;) {
        if (columns_[i].is_optional) table_.remove_column_if_empty(i);
    }
    for (const std::string& line : lines_) context_.out << line << '\n';
    if (context_.format == Format::table) table_.print(context_);
    if (context_.format != Format::json) return;
    for (const std::string& page : elements_)
        context_.out << (&page == elements_.data() ? '[' : ',') << page;
    context_.out << (elements_.empty() ? "[]" : "\n]") << std::endl;
}

void print_list(const Context& context, const nlohmann::json& items,
                const std::vector<Column>& columns, const std::string& name) {
    ListPrinter printer(context, columns, name);
    printer.add(items);
    printer.finish();
}

void print_json(const Context& context, const nlohmann::json& document) {
    context.out << write_json(document, context.format == Format::json ? 2 : -1) << std::endl;
}

std::string value_text(const nlohmann::json& item) {
    const bool is_null = item.is_object() && item.contains("value") && item["value"].is_null();
    return is_null ? "null" : text_of(item, "value");
}

std::string value_cell(const nlohmann::json& item, std::size_t columns) {
    const std::string text = value_text(item);
    if (text_of(item, "encoding") == "base64") {
        const auto padding = std::count(text.begin(), text.end(), '=');
        const auto bytes = static_cast<std::ptrdiff_t>(text.size() / 4 * 3) - padding;
        return "(" + std::to_string(bytes) + " bytes)";
    }
    return shorten(printable(text), columns);
}

}  // namespace gavel::cli
