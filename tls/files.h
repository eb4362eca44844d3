#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "tls/key.h"
#include "tls/trust_store.h"

// From the files that options name to what they hold. An error names the option and the file.
namespace gavel::tls {

struct File {
    std::string option{};  // "--peer-cert"
    std::string path{};    // Empty: not given.
};

struct Setup {
    File certificate{};
    File key{};          // Not given: it stands in the certificate's file.
    File authorities{};  // Revocation lists count there, too.
    File revocations{};
    TrustRules rules{};
};

// What one side shows of itself.
struct Proof {
    Chain chain;
    Key key;
};

// All files of a setup, as read at one moment.
class Reading {
public:
    explicit Reading(Setup setup);

    // Null: the setup names no certificate.
    Result<std::shared_ptr<const Proof>, ConfigError> proof() const;
    // Null: it names no CA, and the other end is no server.
    Result<std::shared_ptr<const Trust>, ConfigError> trust() const;

    // Each differs whenever the result of that function may.
    std::string mark_of_proof() const;
    std::string mark_of_trust() const;

    const Setup& setup() const { return setup_; }

private:
    using Text = Result<std::string, ConfigError>;

    Result<std::vector<RevocationList>, ConfigError> lists() const;

    Setup setup_;
    Text certificate_;
    Text key_;
    Text authorities_;
    Text revocations_;
};

// "certs/n1.crt (--peer-cert)"
std::string place_of(const File& file);
// `rest` follows the file's name in a sentence.
ConfigError trouble_with(const File& file, const std::string& rest);

}  // namespace gavel::tls
