gavel_room(net gavel-base gavel-asio gavel-tls)
# It waits for the network; more optimisation would only make its build longer.
target_compile_options(gavel-net PRIVATE $<$<CONFIG:Release>:-O1>)
