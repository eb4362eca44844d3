#include "api/json/json_schema_node.h"

#include "base/utf8.h"

namespace gavel::api {
namespace {

// Adds up the heap memory that an object owns, without the object's own size.
class HeapSize {
public:
    using Node = SchemaNode;

    template <class... Ts>
    static std::size_t of_all(const Ts&... objects) {
        return (of(objects) + ...);
    }

private:
    static std::size_t of(Node::To /*named*/) { return 0; }
    static std::size_t of(const std::string& text) {
        return text.capacity() > std::string().capacity() ? text.capacity() + 1 : 0;
    }
    static std::size_t of(const Pattern& pattern) { return pattern.bytes(); }
    static std::size_t of(const Node::Listed& rules) {
        return of_all(rules.one_of_these, rules.only_this, rules.shown);
    }
    static std::size_t of(const Node::OfNumber::Multiple& multiple) { return of(multiple.shown); }
    static std::size_t of(const Node::OfNumber& rules) { return of(rules.multiple); }
    static std::size_t of(const Node::OfText& rules) { return of(rules.pattern); }
    static std::size_t of(const Node::OfArray& rules) { return of(rules.prefix_items); }
    static std::size_t of(const Node::OfObject& rules) {
        return of_all(rules.required, rules.members, rules.pattern_members, rules.required_with);
    }
    static std::size_t of(const Node::Others& rules) {
        return of_all(rules.all_of, rules.any_of, rules.exactly_one_of, rules.schema_with);
    }

    template <class T>
    static std::size_t of(const std::optional<T>& object) {
        return object ? of(*object) : 0;
    }
    template <class T>
    static std::size_t of(const std::unique_ptr<T>& object) {
        return object ? sizeof(T) + of(*object) : 0;
    }
    template <class First, class Second>
    static std::size_t of(const std::pair<First, Second>& pair) {
        return of_all(pair.first, pair.second);
    }
    template <class T>
    static std::size_t of(const std::vector<T>& objects) {
        // NOLINTNEXTLINE(bugprone-sizeof-expression): some lists do hold pointers.
        std::size_t bytes = objects.capacity() * sizeof(T);
        for (const auto& object : objects) bytes += of(object);
        return bytes;
    }
};

}  // namespace

std::string shortened(const std::string& text, std::size_t bytes_max) {
    if (text.size() <= bytes_max) return text;
    std::size_t end = bytes_max;
    while (!starts_character(text[end])) --end;
    return text.substr(0, end) + "…";
}

std::vector<SchemaNode::To> SchemaNode::in_place() const {
    std::vector<To> all{reference};
    if (others) {
        for (const auto* list : {&others->all_of, &others->any_of, &others->exactly_one_of}) {
            all.insert(all.end(), list->begin(), list->end());
        }
        for (const auto& [name, schema] : others->schema_with) all.push_back(schema);
        all.insert(all.end(),
                   {others->none_of, others->condition, others->when_so, others->when_not_so});
    }
    std::erase(all, nullptr);
    return all;
}

std::size_t SchemaNode::bytes() const {
    return sizeof(SchemaNode) +
           HeapSize::of_all(listed, of_number, of_text, of_array, of_object, others);
}

}  // namespace gavel::api
