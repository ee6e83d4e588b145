#pragma once
#include "base/encryption_key.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace weft {

// How a store of objects is reached, where its URL does not say it. Empty fields are taken from the
// environment, as other programs for S3 do: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN,
// AWS_PROFILE, AWS_REGION or AWS_DEFAULT_REGION, AWS_SHARED_CREDENTIALS_FILE, AWS_ENDPOINT_URL_S3 or
// AWS_ENDPOINT_URL, AWS_CA_BUNDLE.
struct store_options {
    std::string key_file = {};         // encrypts all that is stored: 32 random bytes as hex
    std::string endpoint = {};         // URL of the S3 service; empty: Amazon's in that region
    std::string region = {};           // if nothing says it, the one that the service names
    std::string credentials_file = {}; // in the format of ~/.aws/credentials
    std::string ca_file = {};          // certificates that are trusted instead of the system's
    bool path_style = false;           // the bucket is never put into the host's name
    encryption_key key = {};           // instead of `key_file`, for a key that is in no file
    bool plain = false; // a member with an encrypted directory may use this store without a key

    bool operator==(const store_options&) const = default;
};

// Where a replica archives what it has, and how often.
struct archive_options {
    std::string url = {}; // a directory or s3://bucket/prefix; empty: nowhere
    std::int64_t interval_ms = 10'000;
    store_options store = {};
};

// Backups that a cluster makes by itself. Every member has the schedule; one member makes each backup.
struct backup_schedule {
    std::string url = {};      // empty: where the replica archives
    std::int64_t every_ms = 0; // 0: never
    // A week. The backups between two full ones are incremental.
    std::int64_t full_every_ms = std::int64_t{604'800'000};
    // What neither of these two keeps is deleted (recovery/archive/expiry.hpp). With `keep_full` alone, all
    // since the oldest of these backups stays. With neither, nothing is ever deleted.
    std::uint64_t keep_days = 0;
    std::optional<std::uint64_t> keep_full = {};
    store_options store = {};
    // How often all backups are verified, as by verify_archive. That follows a backup. 0: never.
    std::int64_t verify_every_ms = 0;
};

} // namespace weft
