gavel_module(base gavel-abseil Boost::headers PkgConfig::XXHASH)
gavel_module_private(base CLI11::CLI11)
