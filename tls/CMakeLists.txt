gavel_room(tls gavel-base gavel-asio OpenSSL::SSL)
