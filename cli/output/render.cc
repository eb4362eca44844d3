#include "cli/output/render.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>

#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/output/value.h"

namespace gavel::cli {

namespace {

std::vector<std::string> headings_of(const std::vector<Column>& columns) {
    std::vector<std::string> headings;
    headings.reserve(columns.size());
    for (const auto& column : columns) headings.push_back(column.heading);
    return headings;
}

}  // namespace

Column column(std::string heading, std::string member,
              std::function<Tone(const std::string&)> tone) {
    return {std::move(heading),
            [member = std::move(member)](JsonView item) { return item[member].text(); },
            std::move(tone)};
}

Column column_or(std::string heading, std::string member, std::string otherwise) {
    auto cell = [member = std::move(member), otherwise = std::move(otherwise)](JsonView item) {
        const std::string text = item[member].text();
        return text.empty() ? otherwise : text;
    };
    return {std::move(heading), std::move(cell)};
}

Column optional_column(std::string heading, std::string member) {
    return {std::move(heading), column({}, std::move(member)).cell, {}, true};
}

Column duration_column(std::string heading, std::string member) {
    auto cell = [member = std::move(member)](JsonView item) {
        const JsonView duration = item[member];
        return duration.exists() ? brief_duration(duration.text()) : std::string();
    };
    return {std::move(heading), std::move(cell), {}, true};
}

ListPrinter::ListPrinter(const Context& context, std::vector<Column> columns, std::string name)
    : context_(context),
      columns_(std::move(columns)),
      name_(std::move(name)),
      table_(headings_of(columns_)) {}

void ListPrinter::add(JsonView item) {
    if (context_.format == Format::table) {
        cells_.clear();
        for (const auto& column : columns_) {
            Cell& cell = cells_.emplace_back(column.cell(item));
            if (column.tone) cell.tone = column.tone(cell.text);
        }
        return table_.add(cells_);
    }
    // An item seldom grows to more than three times its size, with its indent and both values.
    constexpr std::size_t block_bytes = 1 << 20;
    const std::size_t room = 3 * item.raw().size();
    const bool is_first = blocks_.empty();
    if (is_first || blocks_.back().size() + room > blocks_.back().capacity())
        blocks_.emplace_back().reserve(std::max(block_bytes, room));
    std::string& out = blocks_.back();
    if (context_.format == Format::json) {
        out += is_first ? "[\n  " : ",\n  ";
        return write_readable(out, item, {.indent = 2, .level = 1});
    }
    if (context_.format == Format::jsonl)
        write_readable(out, item);
    else
        out += item[name_].text();
    out += '\n';
}

void ListPrinter::finish() {
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        if (columns_[i].is_optional) table_.hide_column_if_empty(i);
    }
    if (context_.format == Format::table) table_.print(context_);
    for (const std::string& block : blocks_) context_.out << block;
    if (context_.format == Format::json)
        context_.out << (blocks_.empty() ? "[]" : "\n]") << std::endl;
}

void print_list(const Context& context, const nlohmann::json& items,
                const std::vector<Column>& columns, const std::string& name) {
    // A table escapes bytes that are not UTF-8, but JSON must replace them.
    const JsonDocument document =
        context.prints_json() ? JsonDocument(write_json(items)) : JsonDocument::of(items);
    ListPrinter printer(context, columns, name);
    for (const JsonView item : document.root().elements()) printer.add(item);
    printer.finish();
}

std::uint64_t print_pages(const Context& context, const ListRequest& list,
                          std::vector<Column> columns, std::string name) {
    ListPrinter printer(context, std::move(columns), std::move(name));
    const std::uint64_t count =
        require(read_list(context.client(), list, [&](JsonView item) { printer.add(item); }));
    printer.finish();
    return count;
}

void print_json(const Context& context, const nlohmann::json& document) {
    context.out << write_json(document, context.format == Format::json ? 2 : -1) << std::endl;
}

}  // namespace gavel::cli
