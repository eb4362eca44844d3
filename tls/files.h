#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "tls/key.h"
#include "tls/trust_store.h"

// Loads the TLS files that options name. An error names the option and the file.
namespace gavel::tls {

// An example is "--peer-cert".
struct File {
    std::string option{};
    std::string path{};  // The path is empty if the option was not given.
};

struct Setup {
    File certificate{};
    File key{};          // By default, the key is in the certificate's file.
    File authorities{};  // This file may also contain revocation lists.
    File revocations{};
    TrustRules rules{};
};

// The certificate chain that one side presents, with its private key.
struct KeyPair {
    Chain chain;
    Key key;
};

// The contents of all files of a Setup, as they were when the constructor read them.
class LoadedFiles {
public:
    explicit LoadedFiles(Setup setup);

    // Returns null if the setup has no certificate.
    Result<std::shared_ptr<const KeyPair>, ConfigError> key_pair() const;
    // Returns null if the setup has no CA and the other side is not a server.
    Result<std::shared_ptr<const TrustStore>, ConfigError> trust() const;

    // A fingerprint changes whenever the result of key_pair() or trust() may change.
    std::string key_pair_fingerprint() const;
    std::string trust_fingerprint() const;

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

// Returns a text such as "certs/n1.crt (--peer-cert)".
std::string describe_file(const File& file);
// `rest` completes a sentence that begins with the file's name.
ConfigError file_error(const File& file, const std::string& rest);

}  // namespace gavel::tls
