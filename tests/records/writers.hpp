#pragma once
#include "base/random.hpp"
#include "tests/records/deeds.hpp"

#include <variant>

// The ways to write orders: both versions of the struct and of its shape, forms, and a tool that speaks JSON.
namespace weft::records {

// Draws operations, makes them, and checks property 1: the writer reads what it wrote. Every value is
// unique, and has the form OWNER.FIELD.NUMBER; the owner is the record or an element.
class order_writers {
public:
    order_writers(random_generator& random, record_settings how, std::string& log)
        : random_(random), how_(std::move(how)), log_(log) {}

    // One operation on a record, which may be absent.
    void write(replica& in, const std::string& key);

    // A form, which is saved later.
    using form = std::variant<order<1>, order<2>>;
    [[nodiscard]] std::optional<form> open_form(replica& in, const std::string& key);
    // Gives the ids of the lines that the form has put in another order.
    std::set<std::string> save(replica& in, const std::string& key, const form& as_read);

private:
    template <int Version>
    void write_struct(replica& in, const std::string& key);
    template <int Version>
    std::set<std::string> save_form(replica& in, const std::string& key,
                                    const order<Version>& as_read);
    template <int Version>
    order<Version> fresh_order();
    template <int Version>
    void edit(order<Version>& one, bool& may_guess);
    template <class Element>
    void edit_list(std::vector<Element>& list, const char* name);
    template <int Version>
    void fill(line<Version>& one);
    void fill(remark& one);
    void fill(slot& one);
    template <int Version>
    void change(line<Version>& one);
    void change(remark& one);
    void change(slot& one);
    void write_as_tool(replica& in, const std::string& key);
    json::object draw_list_operation(const std::string& name, json::array& list);

    std::string text(const std::string& owner, const char* field);
    std::string new_owner() { return "e" + std::to_string(++written_); }
    std::string word();
    void edit_words(std::string& notes);
    std::size_t position(std::size_t size) { return random_.below(size); }

    random_generator& random_;
    record_settings how_;
    std::string& log_;
    std::int64_t written_ = 0;
};

// Applies an operation of POST /v1/ops.
void apply_json(replica& in, const json::object& operation);

} // namespace weft::records
