gavel_module(tls gavel-base gavel-asio OpenSSL::SSL)
