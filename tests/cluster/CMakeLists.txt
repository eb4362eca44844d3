# These tests start real processes on loopback. They mostly wait, so they run in parallel.
gavel_test_binary(cluster *.cc gavel-cli gavel-persistence gavel-simulation ${json}
  OPTIMISED FULL All/Page.* ClusterBackupTakenSlowly.* ClusterLog.* ClusterQuota.* ClusterSnapshot.*
  ClusterWatchHistory.*
    ClusterWatchSnapshot.* ClusterHistory.* Failover.* LockRuns.*)
add_dependencies(cluster gaveld gavel)
# Each section of a page is a test. A changed page triggers a link, which discovers them again.
file(GLOB pages CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/*.md ${CMAKE_SOURCE_DIR}/docs/*.md
  ${CMAKE_SOURCE_DIR}/docs/model/*.md ${CMAKE_SOURCE_DIR}/tests/mutations/*.md)
set_property(TARGET cluster PROPERTY LINK_DEPENDS ${pages})
