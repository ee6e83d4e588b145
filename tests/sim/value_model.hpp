#pragma once
#include "clock/hlc.hpp"
#include "clock/version_vector.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft::sim {

// The plain model of numbers that add up, of documents and of expiry. It knows what callers asked for, and
// what each of them had seen. It knows nothing of operations, rows, leftovers or hidden objects.
class value_model {
public:
    enum class verb : std::uint8_t {
        set,    // a register gets `number`
        add,    // to a register or counter
        put_in, // a set gets the element `number`, or a text that letter
        take_out,
        remove, // the field; without one, the key with its expiry
        create, // a document
        expire, // at `number`
    };
    struct deed {
        verb what{};
        std::string key;
        std::string field;
        double number = 0;
    };
    // `first` is the change's first dot, and `seen` what its replica had before.
    void add(dot first, hlc stamp, const version_vector& seen, const std::vector<deed>& change);
    // A replica goes on under its id after a crash. Its changes behind `last` had never left it, and are
    // lost.
    void lose_behind(dot last);

    // Each of these reads the state of a replica that has `has`, and hides nothing.
    [[nodiscard]] bool is_there(const version_vector& has, const std::string& key) const;
    [[nodiscard]] std::optional<std::int64_t> moment_ms(const version_vector& has,
                                                        const std::string& key) const;
    [[nodiscard]] std::optional<double> number(const version_vector& has, const std::string& key,
                                               const std::string& field) const;
    // Sorted. A letter is there once for each time that it was put in.
    [[nodiscard]] std::vector<int> elements(const version_vector& has, const std::string& key,
                                            const std::string& field) const;

private:
    struct done : deed {
        dot change;
        std::size_t index = 0; // in all_
        hlc stamp;
        version_vector seen;
        std::vector<std::size_t> creations;          // that lived when it was done
        std::optional<std::int64_t> carried_ms = {}; // the moment that a write saw
        bool ends_moments = false;                   // it has found them beaten

        [[nodiscard]] bool has_seen(const done& other) const {
            return change == other.change ? other.index < index : seen.covers(other.change);
        }
        [[nodiscard]] bool undoes(const done& other) const;
    };
    // The deeds of that key and field which stand.
    [[nodiscard]] std::vector<const done*> standing(const version_vector& has,
                                                    const std::string& key,
                                                    const std::optional<std::string>& field) const;
    [[nodiscard]] std::optional<std::int64_t> carried_ms(const version_vector& has,
                                                         const std::string& key) const;

    // Whether each moment came with a value, and all of those have lost to one without a moment.
    [[nodiscard]] bool are_moments_beaten(const version_vector& has, const std::string& key) const;
    // By replica: its newest write that carries a moment.
    [[nodiscard]] std::map<replica_id, const done*> carriers(const version_vector& has,
                                                             const std::string& key) const;

    std::vector<done> all_;
};

} // namespace weft::sim
