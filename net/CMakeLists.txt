gavel_module(net gavel-base gavel-asio gavel-tls)
# This module mostly waits for the network, so more optimisation would only slow down the build.
target_compile_options(gavel-net PRIVATE $<$<CONFIG:Release>:-O1>)
