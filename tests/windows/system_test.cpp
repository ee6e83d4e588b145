// What Windows does otherwise than Linux.
#include "base/system/paths.hpp"
#include "base/system/process.hpp"
#include "base/system/socket_users.hpp"
#include "base/system/sockets.hpp"
#include "base/system/windows/calls.hpp"
#include "recovery/stores/object_store.hpp"
#include "tests/recovery/temporary_directory.hpp"

#include <boost/test/unit_test.hpp>

#include <thread>
#include <winsock2.h>

namespace weft {
namespace {

struct windows_folder : temporary_directory {
    native_file made(const std::string& name) const {
        native_file out = folder.file(name, file_creation::must_be_new).value();
        out.append(as_bytes(name)).value();
        return out;
    }
    [[nodiscard]] owned_handle scanner_of(const std::string& name) const {
        return open_handle(path + "/" + name, {.access = GENERIC_READ, .sharing = 0}).value();
    }
    [[nodiscard]] std::jthread scan(const std::string& name) const {
        return std::jthread([held = scanner_of(name)] { ::Sleep(100); });
    }

    native_folder folder = native_folder::open(path).value();
};

template <class T>
bool says(const result<T>& failed, std::string_view words) {
    return !failed && failed.error().detail.find(words) != std::string::npos;
}

BOOST_FIXTURE_TEST_SUITE(on_windows, windows_folder)

BOOST_AUTO_TEST_CASE(paths_become_verbatim) {
    auto native = [](const char* text) { return from_wide(native_path(text).native()); };
    BOOST_TEST(native("C:/a/../東 京//aux/") == R"(\\?\C:\東 京\aux)");
    BOOST_TEST(native("C:\\") == R"(\\?\C:\)");
    BOOST_TEST(native("//server/share/a") == R"(\\?\UNC\server\share\a)");
    BOOST_TEST(native(R"(\\?\C:\a/b)") == R"(\\?\C:\a\b)");
    BOOST_TEST(utf8_path(native_path("con")) == path_from(working_directory(), "con"));
    BOOST_TEST(utf8_path(native_path("//server/share/a")) == R"(\\server\share\a)");
    BOOST_TEST(is_absolute_path("C:\\data"));
    BOOST_TEST(!is_absolute_path("\\data"));
    BOOST_TEST(without_last_separators("C:\\a\\/") == "C:\\a");
    BOOST_TEST(without_last_separators("C:\\") == "C:\\");
    BOOST_TEST(without_last_separators(R"(\\?\C:\)") == R"(\\?\C:\)");
    BOOST_TEST(make_directories(path + "/\uFFFD").has_value());
    BOOST_TEST(says(make_directories(path_from(path, "M\xFCnchen")), "not UTF-8"));
    BOOST_TEST(folder_name("C:\\a\\東京\\") == "東京");
    BOOST_TEST(says(make_directories(path + "/M\xFCnchen"), "not UTF-8"));
}

BOOST_AUTO_TEST_CASE(long_and_reserved_names_are_objects) {
    auto store = open_directory_store(path + "/a");
    const std::string name = "aux/" + std::string(200, 'x') + "/" + std::string(200, 'y') + "/nul";
    BOOST_TEST(store->put(name, as_bytes("1")).value());
    BOOST_TEST(store->list("aux/").value().at(0).name == name);
    BOOST_TEST(store->get(name, 0, 9).value().size() == 1U);
    std::filesystem::remove_all(native_path(path + "/a"));
}

BOOST_AUTO_TEST_CASE(a_name_in_other_capitals_is_never_taken_for_the_stored_one) {
    auto store = open_directory_store(path);
    BOOST_TEST(store->put("marks/Oslo/1", as_bytes("1")).value());
    for (const char* name : {"marks/oslo/1", "marks/oslo/2"})
        BOOST_TEST(says(store->put(name, {}), "'marks/Oslo'"));
    BOOST_TEST(!store->get("marks/oslo/1", 0, 1).has_value());
    BOOST_TEST(store->list("marks/oslo/").value().empty());
    store->remove("marks/oslo/1").value();
    BOOST_TEST(store->list("marks/").value().size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_removed_file_that_is_open_frees_its_name) {
    const native_file open = made("a");
    folder.remove("a").value();
    BOOST_TEST(folder.list().value().empty());
    BOOST_TEST(folder.file("a", file_creation::must_be_new).has_value());
    BOOST_TEST(open.read_at(0, bytes(9)).value().size() == 1U);

    made(".weft-removed-1"); // as a power cut may leave it
    BOOST_TEST(folder.list().value().size() == 1U);
    BOOST_TEST(!path_exists(path + "/.weft-removed-1"));
}

BOOST_AUTO_TEST_CASE(a_scanner_is_waited_for_but_not_for_ever) {
    for (const char* name : {"a", "b", "c", "d"}) made(name);
    std::jthread scanner = scan("a");
    BOOST_TEST(folder.file("a", file_creation::never).has_value());
    scanner = scan("a");
    BOOST_TEST(folder.rename("a", "b").has_value());
    scanner = scan("c");
    BOOST_TEST(folder.rename("b", "c").has_value());
    scanner = scan("c");
    BOOST_TEST(folder.remove("c").has_value());
    const owned_handle stays = scanner_of("d");
    BOOST_TEST(says(folder.remove("d"), "another program holds the file open"));
}

// Wine keeps an access list as the mode of the file.
BOOST_AUTO_TEST_CASE(private_files_are_closed_to_other_users) {
    open_to_write(path + "/plain").value();
    BOOST_TEST(exposed_secret(path + "/plain").value_or(log_event()).text.find("icacls") !=
               std::string::npos);
    create_private(path + "/secret").value();
    create_to_replace(path + "/next", path + "/secret").value();
    make_directories(path + "/new/folder").value();
    made("data");
    for (const char* name : {"/secret", "/next", "/new", "/new/folder", "/data"})
        BOOST_TEST(access_list::of(path + name).of_everybody() == 0U, name);
    BOOST_TEST(owner_of(path + "/secret") == own_user());
}

BOOST_AUTO_TEST_CASE(onedrive_and_network_drives_are_warned_of) {
    set_environment_variable("OneDrive", path + "\\雲");
    BOOST_TEST(unsuitable_directory(path + "/雲/app").has_value());
    BOOST_TEST(!unsuitable_directory(path + "/雲2").has_value());
    set_environment_variable("OneDrive", std::nullopt);
    BOOST_TEST(unsuitable_directory("//server/share/app").has_value());
}

BOOST_AUTO_TEST_CASE(dates_reach_beyond_those_of_the_c_library) {
    for (auto [unix_s, year] : {std::pair<std::int64_t, int>(-1, 1969),
                                {253'402'300'799, 9999},
                                {-11'644'473'601, 1600}}) {
        std::tm parts = utc_parts(unix_s);
        BOOST_TEST(parts.tm_year + 1900 == year);
        BOOST_TEST(parts.tm_mday == 31);
        BOOST_TEST(utc_seconds(parts) == unix_s);
    }
}

BOOST_AUTO_TEST_CASE(the_machine_is_known) {
    BOOST_TEST(machine_id().size() == 36U);
    BOOST_TEST(!boot_id().empty());
    BOOST_TEST(!host_name().empty());
    BOOST_TEST(memory_bounds().at(0).limit_bytes > 0);
    BOOST_TEST(!system_authorities().certificates.empty());
}

BOOST_AUTO_TEST_CASE(a_program_gets_its_arguments_and_is_ended_in_time) {
    auto python = [](const char* code, std::chrono::seconds patience) {
        return run_to_end(
                   {{"python", "-Xutf8", "-c", code, "a b\\", "", "\\\"東"}, {{"WEFT_X", "京"}}},
                   patience)
            .value();
    };
    const program_end ended =
        python("import os, sys; print(*sys.argv[1:], os.environ['WEFT_X'], sep='|'); sys.exit(3)",
               std::chrono::minutes(5));
    BOOST_TEST(ended.output == "a b\\||\\\"東|京\r\n");
    BOOST_TEST(ended.status == 3);
    const program_end endless = python("while True: print('x' * 999)", std::chrono::seconds(1));
    BOOST_TEST(endless.interrupted);
    BOOST_TEST(endless.output.size() <= 4'096U);
    BOOST_TEST(says(run_to_end({{"no such program"}}, {}), "cannot be run"));
    BOOST_TEST(says(run_to_end({{"a.BAT"}}, {}), "batch file"));
}

BOOST_AUTO_TEST_CASE(a_poll_flag_is_a_socket) {
    std::array<int, 2> ends{};
    BOOST_REQUIRE(open_poll_flag(ends));
    set_poll_flag(ends, true);
    BOOST_TEST(is_readable(ends[0], 60'000));
    BOOST_TEST(next_byte(ends[0]).has_value());
    set_poll_flag(ends, false);
    BOOST_TEST(!next_byte(ends[0]).has_value());
    for (int end : ends) close_socket(end);
    BOOST_TEST(says(prepare_stream(ends[0]), "needs Linux"));
}

// Wine names the process of a socket only while that process has used it, so bytes pass first.
BOOST_AUTO_TEST_CASE(the_user_of_a_peer_is_known_until_it_closes) {
    std::array<int, 2> ends{};
    BOOST_REQUIRE(open_socket_pair(ends));
    BOOST_REQUIRE(send_all(ends[1], as_bytes("x")));
    const auto users = socket_users::open();
    BOOST_TEST((users->of_peer(ends[0]) == socket_user::own));
    const linger resets{1, 0};
    ::setsockopt(static_cast<SOCKET>(ends[1]), SOL_SOCKET, SO_LINGER,
                 reinterpret_cast<const char*>(&resets), sizeof resets);
    close_socket(ends[1]);
    BOOST_TEST((users->of_peer(ends[0]) == socket_user::unknown));
    close_socket(ends[0]);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
