gavel_module(base Boost::headers PkgConfig::XXHASH)
gavel_module_private(base CLI11::CLI11)
