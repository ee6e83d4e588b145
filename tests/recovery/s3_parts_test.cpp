#include "recovery/stores/s3_credentials.hpp"
#include "recovery/stores/s3_document.hpp"
#include "recovery/stores/s3_settings.hpp"
#include "recovery/stores/s3_signature.hpp"
#include "tests/recovery/s3_environment.hpp"
#include "tests/recovery/temporary_directory.hpp"

#include <boost/test/unit_test.hpp>

#include <fstream>

namespace weft {
namespace {

std::string signature_of(const s3_request& request) {
    const std::string& whole = request.headers.at("authorization");
    return whole.substr(whole.rfind('=') + 1);
}

} // namespace

// The first signature is that of the GET example in the documentation of Signature Version 4
// (https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html). Both were calculated with
// Python's hmac as well.
BOOST_AUTO_TEST_CASE(signatures_are_those_of_others) {
    s3_request get{.method = "GET", .path = "/test.txt"};
    get.headers = {{"host", "examplebucket.s3.amazonaws.com"}, {"range", "bytes=0-9"}};
    sign(get, {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}, "us-east-1",
         1369353600);
    BOOST_TEST(signature_of(get) ==
               "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");

    s3_request put{.method = "PUT", .path = "/bucket/runs/a%b=1", .body = as_bytes("Welcome")};
    put.query = {{"uploadId", "a+b/&c"}, {"partNumber", "2"}};
    put.headers = {{"host", "127.0.0.1:9000"}};
    for (int tries = 0; tries < 2; ++tries) { // signed again, it is the same
        sign(put, {"id", "secret/+", "token+/="}, "eu-north-1", 1798761600);
        BOOST_TEST(signature_of(put) ==
                   "5f92b9313256fcb6558521af3bad0d1929f8758b622de62e95d679663482e47e");
    }
    BOOST_TEST(escaped_path(put) == "/bucket/runs/a%25b%3D1");
    BOOST_TEST(escaped_query(put) == "partNumber=2&uploadId=a%2Bb%2F%26c");
}

BOOST_AUTO_TEST_CASE(lists_are_read_from_any_sound_xml) {
    auto document = read_xml(
        "\xEF\xBB\xBF<?xml version='1.0'?><!-- <Key>no</Key> -->\n"
        "<s3:ListBucketResult xmlns:s3=\"a>b\" xmlns='x/'>\n <Prefix/>"
        "<IsTruncated>true</IsTruncated><NextContinuationToken>a&amp;b&#x3d;&#61;"
        "</NextContinuationToken>"
        "<Contents><Size>12</Size><Owner><Key>no</Key></Owner><Key>a&lt;b&unknown;</Key></Contents>"
        "<Contents><Key><![CDATA[c&amp;d]]></Key><Size>18446744073709551615</Size></Contents>"
        "</s3:ListBucketResult>\n");
    BOOST_REQUIRE(document.has_value());
    auto page = read_s3_page(*document);
    BOOST_REQUIRE(page.has_value());
    BOOST_TEST(page->more);
    BOOST_TEST(page->continuation_token == "a&b==");
    BOOST_TEST(
        (page->objects == std::vector<stored_object>{{"a<b&unknown;", 12}, {"c&amp;d", ~0ULL}}));
}

BOOST_AUTO_TEST_CASE(names_are_unescaped_where_the_service_says_that_it_escaped_them) {
    std::string list = "<ListBucketResult><Contents><Key>a%2Fb+%3d%25</Key></"
                       "Contents><Contents><Key>100%</Key></Contents>";
    auto plain = read_s3_page(read_xml(list + "</ListBucketResult>").value()).value();
    BOOST_TEST(plain.objects.at(0).name == "a%2Fb+%3d%25");
    BOOST_TEST(!plain.more);
    auto escaped =
        read_s3_page(read_xml(list + "<EncodingType>url</EncodingType></ListBucketResult>").value())
            .value();
    BOOST_TEST(escaped.objects.at(0).name == "a/b =%");
    BOOST_TEST(escaped.objects.at(1).name == "100%");
}

BOOST_AUTO_TEST_CASE(what_is_cut_off_or_no_list_is_refused) {
    std::string whole = "<ListBucketResult><Contents><Key>a</Key></Contents></ListBucketResult>";
    for (std::size_t size = 0; size < whole.size(); ++size)
        BOOST_TEST(!read_xml(whole.substr(0, size)).has_value());
    for (const char* text : {"{}", "<a></b>", "<a/><b/>", "</a>", "<a><!-- </a>", "<>"})
        BOOST_TEST(!read_xml(text).has_value());
    std::string deep;
    for (int i = 0; i < 100'000; ++i) deep += "<a>";
    BOOST_TEST(!read_xml(deep).has_value());
    auto html = read_s3_page(read_xml("<html><body>Log in</body></html>").value());
    BOOST_REQUIRE(!html.has_value());
    BOOST_TEST((html.error().code == errc::bad_message));
}

BOOST_AUTO_TEST_CASE(a_dtd_and_its_entities_are_refused) {
    for (const char* dtd : {"<!DOCTYPE a>", "<!DOCTYPE a SYSTEM 'a.dtd'>", "<!ENTITY e 'x'>",
                            "<!DOCTYPE a [<!ENTITY e 'x'>]>"})
        BOOST_TEST(!read_xml(std::string(dtd) + "<a><b>&e;</b></a>").has_value());
}

BOOST_AUTO_TEST_CASE(xml_is_nested_at_most_32_deep) {
    std::string text = "<a/>";
    for (int depth = 1; depth <= 33; ++depth) {
        BOOST_TEST(read_xml(text).has_value() == (depth <= 32));
        text.insert(0, "<a>").append("</a>");
    }
}

BOOST_AUTO_TEST_CASE(white_space_before_the_xml_declaration_is_ignored) {
    BOOST_TEST(read_xml(" \n <?xml version='1.0'?> <a><b>c</b></a>\n").value().text_of("b") == "c");
}

BOOST_AUTO_TEST_CASE(credentials_come_from_a_profile) {
    std::string_view text =
        "# of people\r\n[default]\r\naws_access_key_id = one\r\naws_secret_access_key=a=b\r\n"
        "[profile work]\naws_access_key_id=two\naws_secret_access_key = c\naws_session_token=d";
    BOOST_TEST((parse_s3_credentials(text, "default") == s3_credentials{"one", "a=b"}));
    BOOST_TEST((parse_s3_credentials(text, "work") == s3_credentials{"two", "c", "d"}));
    BOOST_TEST((parse_s3_credentials(text, "none") == s3_credentials{}));
    std::string_view printed = "export AWS_ACCESS_KEY_ID=ASIA\nexport AWS_SECRET_ACCESS_KEY=s/+\n"
                               "export AWS_SESSION_TOKEN=t==\n"
                               "export AWS_CREDENTIAL_EXPIRATION=2026-12-22T12:00:00+00:00\n";
    BOOST_TEST((parse_s3_credentials(printed, "work") == s3_credentials{"ASIA", "s/+", "t=="}));
}

BOOST_AUTO_TEST_CASE(credentials_are_looked_for_in_order) {
    temporary_directory root;
    auto write = [&](const std::string& path, const std::string& id) {
        std::ofstream(root.path + path)
            << "[default]\naws_access_key_id=" << id << "\naws_secret_access_key=s\n";
        return root.path + path;
    };
    std::filesystem::create_directory(root.path + "/.aws");
    write("/.aws/credentials", "home");
    std::string shared = write("/shared", "shared");
    std::string named = write("/named", "named");
    {
        s3_environment all({{"HOME", root.path},
                            {"AWS_SHARED_CREDENTIALS_FILE", shared},
                            {"AWS_ACCESS_KEY_ID", "set"},
                            {"AWS_SECRET_ACCESS_KEY", "s"}});
        BOOST_TEST(find_s3_credentials(named).value().key_id == "named");
        BOOST_TEST(find_s3_credentials({}).value().key_id == "set");
    }
    {
        s3_environment file({{"HOME", root.path}, {"AWS_SHARED_CREDENTIALS_FILE", shared}});
        BOOST_TEST(find_s3_credentials({}).value().key_id == "shared");
    }
    s3_environment only_home({{"HOME", root.path}});
    BOOST_TEST(find_s3_credentials({}).value().key_id == "home");
    s3_environment other_profile({{"HOME", root.path}, {"AWS_PROFILE", "work"}});
    auto missing = find_s3_credentials({});
    BOOST_REQUIRE(!missing.has_value());
    BOOST_TEST(missing.error().detail.find("the profile 'work' has no") != std::string::npos);
    s3_environment nothing({{"HOME", root.path + "/nobody"}});
    missing = find_s3_credentials({});
    BOOST_REQUIRE(!missing.has_value());
    BOOST_TEST((missing.error().code == errc::invalid_argument));
    BOOST_TEST(missing.error().detail.find("set AWS_ACCESS_KEY_ID") != std::string::npos);
    BOOST_TEST(missing.error().detail.find("credentials of a role") != std::string::npos);
}

// Nothing listens at the address that the variable names: to ask there would be another error.
BOOST_AUTO_TEST_CASE(a_role_is_named_and_not_asked) {
    temporary_directory root;
    s3_environment container(
        {{"HOME", root.path},
         {"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:1/credentials"}});
    auto missing = find_s3_credentials({});
    BOOST_REQUIRE(!missing.has_value());
    BOOST_TEST(missing.error().detail.find("AWS_CONTAINER_CREDENTIALS_FULL_URI names a role") !=
               std::string::npos);
    BOOST_TEST(missing.error().detail.find("--s3-credentials") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_guessed_region_and_amazons_host_change_together) {
    s3_environment none;
    auto guessed = read_s3_settings("s3://data", {}).value();
    BOOST_TEST(!move_to_region(guessed, "eu/../x"));
    BOOST_TEST(move_to_region(guessed, "eu-north-1"));
    BOOST_TEST(guessed.host == "data.s3.eu-north-1.amazonaws.com");
    BOOST_TEST(guessed.endpoint.host == guessed.host);
    auto named = read_s3_settings("s3://data", {.region = "eu-1"}).value();
    BOOST_TEST(!move_to_region(named, "eu-north-1"));
}

BOOST_AUTO_TEST_CASE(bodies_have_the_checksum_that_locked_buckets_want) {
    BOOST_TEST(content_md5({}) == "1B2M2Y8AsgTpgAmY7PhCfg==");
    BOOST_TEST(content_md5(as_bytes("abc")) == "kAFQmDzST7DWlj99KOF/cg==");
}

BOOST_AUTO_TEST_CASE(an_endpoint_and_a_bucket_make_an_address) {
    s3_environment none;
    struct {
        std::string url;
        store_options how;
        std::string host;
        std::string root_path;
        std::uint16_t port;
    } const cases[] = {
        {"s3://data", {}, "data.s3.us-east-1.amazonaws.com", "", 443},
        {"s3://data", {.region = "cn-north-1"}, "data.s3.cn-north-1.amazonaws.com.cn", "", 443},
        {"s3://my.data", {}, "s3.us-east-1.amazonaws.com", "/my.data", 443},
        {"s3://data", {.endpoint = "http://store"}, "store", "/data", 80},
        {"s3://data", {.endpoint = "http://{bucket}.store"}, "data.store", "", 80},
        {"s3://data",
         {.endpoint = "https://s3.eu-west-1.amazonaws.com"},
         "data.s3.eu-west-1.amazonaws.com",
         "",
         443},
        {"s3://data",
         {.endpoint = "https://store:443/", .path_style = true},
         "store",
         "/data",
         443},
        {"s3://data", {.endpoint = "https://store:8443/s3"}, "store:8443", "/s3/data", 8443},
        {"s3://data",
         {.endpoint = "https://{bucket}.store:8443/s3"},
         "data.store:8443",
         "/s3",
         8443},
        {"s3://data", {.endpoint = "http://10.0.0.1:9000"}, "10.0.0.1:9000", "/data", 9000},
        {"s3://data", {.endpoint = "http://[::1]:9000"}, "[::1]:9000", "/data", 9000},
    };
    for (const auto& one : cases) {
        auto read = read_s3_settings(one.url, one.how);
        BOOST_REQUIRE(read.has_value());
        BOOST_TEST(read->host == one.host);
        BOOST_TEST(read->root_path == one.root_path);
        BOOST_TEST(read->endpoint.port == one.port);
        BOOST_TEST(read->endpoint.tls == (one.how.endpoint.find("http:") != 0));
    }
    BOOST_TEST(read_s3_settings("s3://data", {.endpoint = "http://[::1]:9"})->endpoint.host ==
               "::1");
    for (const char* endpoint : {"store", "ftp://store", "https://me:hidden@store", "https://",
                                 "https://store?hidden", "http://{bucket}.10.0.0.1"}) {
        auto refused = read_s3_settings("s3://data", {.endpoint = endpoint});
        BOOST_REQUIRE(!refused.has_value());
        BOOST_TEST((refused.error().code == errc::invalid_argument));
        BOOST_TEST(refused.error().detail.find("hidden") == std::string::npos);
    }
}

BOOST_AUTO_TEST_CASE(the_environment_fills_what_options_leave_empty) {
    s3_environment set({{"AWS_REGION", "eu-1"},
                        {"AWS_DEFAULT_REGION", "eu-2"},
                        {"AWS_ENDPOINT_URL", "http://one"},
                        {"AWS_CA_BUNDLE", "/ca"}});
    auto read = read_s3_settings("s3://data/x", {}).value();
    BOOST_TEST(read.region == "eu-1");
    BOOST_TEST(read.host == "one");
    BOOST_TEST(read.endpoint.ca_file == "/ca");
    BOOST_TEST(read.prefix == "x/");
    read = read_s3_settings("s3://data/x", {.endpoint = "http://two", .region = "eu-3"}).value();
    BOOST_TEST(read.region == "eu-3");
    BOOST_TEST(read.host == "two");
}

} // namespace weft
