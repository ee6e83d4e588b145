#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

// The commands and options for devices.
namespace weft {
namespace {

void list_option(CLI::App& to, const char* name, std::vector<std::string>& into, const char* type,
                 const char* what) {
    to.add_option(name, into, what)->type_name(type)->expected(1)->take_all()->delimiter(',');
}

void add_settings_options(CLI::App& to, device_command& into) {
    constexpr double hundred_years_s = 3.2e9;
    constexpr std::int64_t quota_number_max = 1'000'000;
    to.add_option("--for", into.for_s,
                  "serve the device only for so long, such as 30d; 0 for no end")
        ->type_name("TIME")
        ->transform(seconds(hundred_years_s));
    to.add_option("--max-area-bytes", into.max_area_bytes,
                  "it adds nothing to a larger area; 256MB by default")
        ->type_name("SIZE")
        ->transform(size_in_bytes());
    to.add_option("--max-attachment-bytes", into.max_attachment_bytes,
                  "the attachments of one area; 4GB by default. With 0, or if only "
                  "--max-area-bytes is given, they count against that")
        ->type_name("SIZE")
        ->transform(size_in_bytes());
    to.add_option("--max-areas", into.max_areas, "the areas that it may hold; 100 by default")
        ->type_name("N")
        ->transform(whole(1, quota_number_max));
    to.add_option("--max-ids", into.max_ids, "its replica ids in one area; 1000 by default")
        ->type_name("N")
        ->transform(whole(1, quota_number_max));
    to.add_option("--max-rate", into.max_bytes_per_s,
                  "the bytes of its changes that a member takes in a second; 1MB by default")
        ->type_name("SIZE")
        ->transform(size_in_bytes());
    to.add_flag("--json", into.json, "one JSON object");
}

} // namespace

void add_device_options(CLI::App& serve, replica_options& into) {
    auto urls = [&](const char* name, std::vector<std::string>& where, const char* what) {
        serve.add_option(name, where, what)->type_name("URL")->expected(1)->take_all();
    };
    urls("--listen-devices", into.listen_devices,
         "serve devices there, such as tls://0.0.0.0:7412; may be repeated");
    serve
        .add_option("--device-key", into.device_key,
                    "the secret of --listen-devices, the same at all members that serve devices: "
                    "'weft secret new' makes one")
        ->type_name("FILE");
    urls("--advertise-devices", into.advertise_devices,
         "an address that invitations name; by default those of --listen-devices. May be repeated");
    serve
        .add_option("--invitation", into.invitation,
                    "run as a device, with the file that 'weft device add' wrote; the directory "
                    "remembers it")
        ->type_name("FILE");
    serve.add_flag("--manual-reset", into.manual_reset,
                   "on a device: after a restore, wait for 'weft reset' instead of healing");
}

void describe_devices(CLI::App& app, const chosen_command& chosen) {
    using what = device_command::what;
    auto [list, shown] = new_command<device_command>(
        app, chosen, "devices", "list the devices: grants, last contact, lag, and why one waits");
    node_options(list, shown.dir);
    list.add_option("NAME", shown.name, "show all about this device");
    list.add_option("--prefix", shown.prefix, "list only the devices whose names begin so")
        ->type_name("TEXT");
    list.add_flag("--json", shown.json, "one JSON object");
    list.footer("Example:\n  weft devices\n  weft devices tab7 --json\n  weft devices resume");
    CLI::App& resume = *list.add_subcommand("resume", "serve devices again after a restore");
    resume.fallthrough()
        ->footer(
            "A backup knows nothing of later revocations. So revoke those devices again first.")
        ->parse_complete_callback([&to = shown] { to.asked = what::resume; });
    CLI::Option* accepts = resume.add_flag(
        "--accept-loss", shown.decided.accept_loss,
        "let devices drop what others wrote and the cluster has lost; they keep their own work");
    resume
        .add_option("--device", shown.decided.devices,
                    "accept the loss only on this device, or on PREFIX*. May be repeated")
        ->type_name("NAME")
        ->needs(accepts);
    resume
        .add_option(
            "--gone", shown.decided.gone,
            "a member that joined after the backup, and will never come back. May be repeated")
        ->type_name("MEMBER")
        ->needs(accepts);

    CLI::App& device = *app.add_subcommand(
        "device", "invite, change and revoke devices: replicas that are not trusted");
    device.require_subcommand(1);
    device.footer(
        "Example:\n  weft device add tab7 --read prices --write tab:7 --file tab7.invite\n"
        "  weft device set tab7 --add-read 'site:north:*'\n  weft device revoke tab7");
    auto sub = [&](what asked, const char* name,
                   const char* does) -> std::pair<CLI::App&, device_command&> {
        auto [one, to] = new_command<device_command>(device, chosen, name, does);
        to.asked = asked;
        node_options(one, to.dir);
        one.add_option("NAME", to.name, "the device's name")->required();
        return {one, to};
    };
    auto [add, fresh] = sub(what::add, "add", "let a device in, and make its invitation");
    list_option(add, "--read", fresh.read, "AREA",
                "an area that it may read, or a prefix such as 'site:north:*'; may be repeated");
    list_option(add, "--write", fresh.write, "AREA", "the same for reading and writing");
    add.add_option("--address", fresh.addresses,
                   "where the device dials; by default this member's listeners. May be repeated")
        ->type_name("URL")
        ->expected(1)
        ->take_all();
    add.add_option("--file", fresh.file,
                   "a new file for the invitation; without it the invitation is printed")
        ->type_name("FILE");
    add_settings_options(add, fresh);

    auto [set, edit] = sub(what::set, "set", "change what a device may do, also on its open links");
    list_option(set, "--read", edit.read, "AREA",
                "with --write: all its grants from now on; may be repeated");
    list_option(set, "--write", edit.write, "AREA",
                "with --read: all its grants from now on; may be repeated");
    list_option(set, "--add-read", edit.add_read, "AREA",
                "a grant to read, beside those that it has");
    list_option(set, "--add-write", edit.add_write, "AREA",
                "a grant to write, beside those that it has");
    list_option(set, "--remove", edit.remove, "AREA", "take this grant away");
    set.add_flag("--allow", edit.allow, "serve it again after a member has shut it out");
    add_settings_options(set, edit);

    auto [revoke, gone] =
        sub(what::revoke, "revoke", "close a device's links, and refuse its invitation for good");
    revoke.add_flag("--json", gone.json, "one JSON object");
}

} // namespace weft
