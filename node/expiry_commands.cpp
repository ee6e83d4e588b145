#include "clock/duration_text.hpp"
#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

#include <cmath>

// The commands and options for expiry.
namespace weft {
namespace {

CLI::Validator duration() {
    auto read = [](std::string& text) -> std::string {
        constexpr double ms_max = 365'250 * 86'400'000.0;
        auto ms = read_duration_ms(text);
        std::string quoted = "'" + text + "' ";
        if (!ms) return quoted + "is not a duration such as " + std::string(duration_examples);
        if (*ms < 1)
            return quoted + "is not a positive duration; 'weft delete' removes an object at once";
        if (*ms > ms_max) return quoted + "is more than 1,000 years; 'weft persist' means for ever";
        text = std::to_string(std::llround(*ms));
        return {};
    };
    return {read, ""};
}

} // namespace

void expire_option(CLI::App& to, std::int64_t& life_ms) {
    to.add_option(
          "--expire", life_ms,
          "the whole object is gone after so long: 90s, 30m, 1h30m, 7d. Without this it keeps "
          "the expiry that it has")
        ->type_name("TIME")
        ->transform(duration());
}

void describe_expiry(CLI::App& app, const chosen_command& chosen) {
    auto about_key = [](CLI::App& of, write_options& to) {
        node_and_area(of, to.dir, to.area);
        of.add_option("KEY", to.key, "the object's key")->required();
        ack_options(of, to.ack, to.timeout_s);
    };
    auto [expire, expired] =
        new_command<expire_command>(app, chosen, "expire", "have an object expire after some time");
    expire.footer("Example:\n  weft expire session:7 30m\n\n'weft get KEY --json' says when an "
                  "object expires.");
    about_key(expire, expired.to);
    expire.add_option("TIME", expired.after_ms, "from now: 90s, 30m, 1h30m, 7d")
        ->required()
        ->transform(duration());

    auto [persist, kept] =
        new_command<expire_command>(app, chosen, "persist", "take an object's expiry away");
    persist.footer("Example:\n  weft persist session:7");
    about_key(persist, kept.to);
}

} // namespace weft
