#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/complaint.h"
#include "tls/certificate.h"
#include "tls/key.h"
#include "tls/pem.h"

namespace gavel::cli {

// These functions accept the same `file` as read_input(), in UTF-8 or UTF-16. An error names it.
Result<std::vector<tls::Certificate>, Complaint> read_certificates(const std::string& file);
Result<std::vector<tls::PemBlock>, Complaint> read_pem_blocks(const std::string& file);
Result<tls::Key, Complaint> read_private_key(const std::string& file);

}  // namespace gavel::cli
