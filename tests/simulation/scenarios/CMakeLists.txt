gavel_test_binary(scenarios *.cc gavel-core)
