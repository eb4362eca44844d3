#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "cli/client/list_reader.h"
#include "cli/common/json.h"
#include "cli/common/json_view.h"
#include "cli/context.h"
#include "cli/output/table.h"

namespace gavel::cli {

struct Column {
    std::string heading;
    // For a short list, the function may take the item as a tree instead.
    std::function<Cell(JsonView)> cell;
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
// This is an optional column for a duration.
Column duration_column(std::string heading, std::string member);

// A list in the format asked for: a table with `columns`; one array; one item a line; or the member
// `name` of each item, one a line.
void print_list(const Context& context, const nlohmann::json& items,
                const std::vector<Column>& columns, const std::string& name);

// The same for a list that comes in pages. Only its text is kept, until the list is whole: a slow
// reader would hold up the next page until its revision is forgotten.
class ListPrinter {
public:
    ListPrinter(const Context& context, std::vector<Column> columns, std::string name);
    void add(JsonView item);
    void finish();

private:
    const Context& context_;
    std::vector<Column> columns_;
    std::string name_;
    Table table_;
    std::vector<Cell> cells_{};
    // In the other formats, this is the output so far. One string would be copied as it grows.
    std::vector<std::string> blocks_{};
};

// Reads all pages of a list and prints it, or ends the command. Returns the number of items.
std::uint64_t print_pages(const Context& context, const ListRequest& list,
                          std::vector<Column> columns, std::string name);

// One document, indented for json and on one line for jsonl.
void print_json(const Context& context, const nlohmann::json& document);

}  // namespace gavel::cli
