gavel_room(tls gavel-base OpenSSL::Crypto)
