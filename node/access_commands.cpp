#include "node/command_options.hpp"

#include <CLI/CLI.hpp>

// The commands and options for access control.
namespace weft {

void add_tls_options(CLI::App& serve, tls_files& into) {
    auto file = [&](const char* name, std::string& where, const char* what) {
        return serve.add_option(name, where, what)->type_name("FILE");
    };
    auto* secret = file("--secret", into.secret,
                        "the cluster's secret, the same at all members, for tls:, wss: and HTTPS: "
                        "'weft secret new' makes one");
    auto* cert = file("--tls-cert", into.cert,
                      "instead of --secret: this member's certificate, for its name; PEM, read "
                      "again when it changes")
                     ->excludes(secret);
    file("--tls-key", into.key, "the certificate's key, if that is not in the same file")
        ->needs(cert);
    file("--tls-ca", into.ca,
         "the CA certificates that sign members' certificates, optionally with revocation lists")
        ->needs(cert);
}

void add_log_options(CLI::App& serve, log_settings& into) {
    serve
        .add_option_function<std::string>(
            "--log-level",
            [&into](const std::string& name) {
                into.least = parse_severity(name).value_or(into.least);
            },
            "the lowest severity of events that are logged: debug, info (default), warning, error")
        ->type_name("LEVEL")
        ->check(CLI::IsMember({"debug", "info", "warning", "error"}).description(""));
    serve
        .add_option_function<std::string>(
            "--log-format", [&into](const std::string& name) { into.json = name == "json"; },
            "text (default), or json: one object a line, for programs")
        ->type_name("FORMAT")
        ->check(CLI::IsMember({"text", "json"}).description(""));
}

void describe_bundles(CLI::App& app, const chosen_command& chosen) {
    auto [bundle, made] = new_command<bundle_command>(
        app, chosen, "bundle",
        "write changes into a file, to carry them to a member without a link");
    bundle.footer("Example:\n  weft bundle for-oslo.bundle --since oslo\n"
                  "  weft bundle answer.bundle --since from-oslo.bundle");
    node_and_area(bundle, made.dir, made.area);
    bundle.add_option("FILE", made.file, "- is standard output")->required();
    bundle
        .add_option(
            "--since", made.since,
            "what the other side has: a member, a position, or a bundle that came from there; "
            "without it all that the log has")
        ->type_name("WHAT");

    auto [apply, taken] = new_command<apply_command>(app, chosen, "apply",
                                                     "take changes from files of 'weft bundle'");
    apply.footer("Example:\n  weft apply /media/courier/*.bundle\n\nThe files may come in any "
                 "order, also twice.");
    node_and_area(apply, taken.dir, taken.area);
    apply.add_option("FILE", taken.files, "- is standard input")->required();
}

void describe_access(CLI::App& app, const chosen_command& chosen) {
    CLI::App& secret =
        *app.add_subcommand("secret", "make the secret with which members authenticate each other");
    secret.require_subcommand(1);
    secret.footer("Example:\n  weft secret new cluster.secret\n"
                  "  weft serve --dir a --secret cluster.secret --listen tls://0.0.0.0:7411");
    auto [make, fresh] = new_command<secret_command>(
        secret, chosen, "new", "make a secret; every member gets a copy of the file");
    make.add_option("FILE", fresh.file, "a new file; without it the secret is printed");

    CLI::App& key =
        *app.add_subcommand("key", "make a key that encrypts a directory or an archive");
    key.require_subcommand(1);
    key.footer("Example:\n  weft key new dir.key\n  weft serve --dir a --dir-key dir.key");
    auto [make_key, fresh_key] =
        new_command<secret_command>(key, chosen, "new", "make a key for --dir-key or --key-file");
    fresh_key.is_key = true;
    make_key.add_option("FILE", fresh_key.file, "a new file; without it the key is printed");

    using what = token_command::what;
    CLI::App& token =
        *app.add_subcommand("token", "make and revoke access tokens for HTTP from other machines");
    token.require_subcommand(1);
    token.footer(
        "Example:\n  weft token create laptop --role write --prefix user: --file laptop.token\n"
        "  weft --url https://oslo:7480 --token-file laptop.token get user:42");
    auto sub = [&](what asked, const char* name,
                   const char* does) -> std::pair<CLI::App&, token_command&> {
        auto [one, to] = new_command<token_command>(token, chosen, name, does);
        to.asked = asked;
        node_options(one, to.dir);
        if (asked == what::create || asked == what::revoke)
            one.add_option("NAME", to.name, "the access token's name")->required();
        return {one, to};
    };
    auto [create, wanted] =
        sub(what::create, "create",
            "make an access token for all nodes of the cluster; only its hash is kept");
    create
        .add_option("--role", wanted.role,
                    "read (default); write: change objects, too; operate: everything")
        ->type_name("ROLE")
        ->check(CLI::IsMember({"read", "write", "operate"}).description(""));
    create.add_option("--prefix", wanted.prefix, "only for objects whose keys have this prefix")
        ->type_name("P");
    create
        .add_option("--file", wanted.file,
                    "a new file for the token; without it the token is printed")
        ->type_name("FILE");
    auto [list, shown] = sub(what::list, "list", "list the access tokens");
    list.add_flag("--json", shown.json, "one JSON object");
    (void)sub(what::revoke, "revoke", "revoke an access token, at every node");
    (void)sub(what::resume, "resume",
              "accept the access tokens again that a restore has brought back");
}

} // namespace weft
