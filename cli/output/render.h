#pragma once

#include <cstddef>
#include <functional>
#include <iosfwd>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>
#include <vector>

#include "cli/common/json.h"
#include "cli/context.h"

namespace gavel::cli {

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
    void add(std::vector<Cell> cells);
    void remove_column_if_empty(std::size_t column);
    // Columns beyond the width go into further tables, each with the first column again. 0: any
    // width will do.
    void print(std::ostream& out, bool color, std::size_t width_max = 0) const;
    void print(const Context& context) const { print(context.out, context.color, context.columns); }

private:
    std::vector<std::vector<Cell>> rows_;
};

struct Column {
    std::string heading;
    std::function<Cell(const nlohmann::json&)> cell;
    std::function<Tone(const std::string&)> tone{};  // If set, it overrides the cell's tone.
    bool is_optional = false;  // A list omits the column if all its cells are empty.
};

// A column that shows one member as it is.
Column column(std::string heading, std::string member,
              std::function<Tone(const std::string&)> tone = {});

// Here `otherwise` takes the place of an empty member.
Column column_or(std::string heading, std::string member, std::string otherwise);
// A list omits this column if no item has the member.
Column optional_column(std::string heading, std::string member);

// A list in the format asked for: a table with `columns`; one array; one item a line; or the member
// `name` of each item, one a line.
void print_list(const Context& context, const nlohmann::json& items,
                const std::vector<Column>& columns, const std::string& name);

// The same for a list that comes in pages. Only its text is kept, until the list is whole: a slow
// reader would hold up the next page until its revision is forgotten.
class ListPrinter {
public:
    ListPrinter(const Context& context, std::vector<Column> columns, std::string name);
    void add(const nlohmann::json& items);
    void finish();

private:
    const Context& context_;
    std::vector<Column> columns_;
    std::string name_;
    Table table_{std::vector<std::string>()};
    std::vector<std::string> lines_{};
    std::vector<std::string> elements_{};  // Of the array, by page.
};

// One document, indented for json and on one line for jsonl.
void print_json(const Context& context, const nlohmann::json& document);

// How much is shown of a config value: in a table it stands beside other columns.
constexpr std::size_t value_columns_in_table = 40;
constexpr std::size_t value_columns_in_line = 60;

// A config value as text. Null is one, too.
std::string value_text(const nlohmann::json& item);

// ... and for one cell of a table.
std::string value_cell(const nlohmann::json& item, std::size_t columns);

}  // namespace gavel::cli
