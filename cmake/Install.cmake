# This file defines what `cmake --install` installs. The programs generate their own man pages and
# shell completions from their options.
include(GNUInstallDirs)

set(manual ${CMAKE_BINARY_DIR}/manual)
set(completion ${CMAKE_BINARY_DIR}/completion)
add_custom_command(OUTPUT ${manual}/written
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${manual} ${completion}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${manual} ${completion}
  COMMAND gavel __manual ${manual}
  COMMAND gaveld __manual > ${manual}/gaveld.8
  COMMAND gaveld __config > ${CMAKE_BINARY_DIR}/gaveld.toml
  COMMAND gavel completion bash > ${completion}/gavel
  COMMAND gavel completion zsh > ${completion}/_gavel
  COMMAND gavel completion fish > ${completion}/gavel.fish
  COMMAND ${CMAKE_COMMAND} -E touch ${manual}/written
  DEPENDS gavel gaveld VERBATIM)
add_custom_target(manual ALL DEPENDS ${manual}/written)

# Programs are installed stripped. `--component symbols` installs their symbols for debuggers.
set(stripped ${CMAKE_BINARY_DIR}/stripped)
file(MAKE_DIRECTORY ${stripped})
foreach(program gavel gaveld)
  gavel_static_runtime(${program})
  if(NOT GAVEL_STRIP)
    install(TARGETS ${program})
    continue()
  endif()
  add_custom_command(OUTPUT ${stripped}/${program} ${stripped}/${program}.debug
    COMMAND ${CMAKE_OBJCOPY} --only-keep-debug $<TARGET_FILE:${program}> ${program}.debug
    COMMAND ${CMAKE_OBJCOPY} --strip-all --add-gnu-debuglink=${program}.debug
      $<TARGET_FILE:${program}> ${program}
    WORKING_DIRECTORY ${stripped} DEPENDS ${program} VERBATIM)
  add_custom_target(${program}-stripped ALL DEPENDS ${stripped}/${program})
  install(PROGRAMS ${stripped}/${program} DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(FILES ${stripped}/${program}.debug DESTINATION ${CMAKE_INSTALL_BINDIR}/.debug
    COMPONENT symbols EXCLUDE_FROM_ALL)
endforeach()

install(DIRECTORY ${manual}/ DESTINATION ${CMAKE_INSTALL_MANDIR}/man1
  FILES_MATCHING PATTERN "*.1")
install(FILES ${manual}/gaveld.8 systemd/gaveld-restart.8 systemd/gaveld-setup.8
  DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
install(FILES ${completion}/gavel
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES ${completion}/_gavel DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
install(FILES ${completion}/gavel.fish
  DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)

install(FILES ${CMAKE_BINARY_DIR}/gaveld.toml DESTINATION ${CMAKE_INSTALL_DATADIR}/gavel)
install(FILES systemd/gavel.sysusers DESTINATION lib/sysusers.d RENAME gavel.conf)
install(SCRIPT cmake/Relocate.cmake)
function(gavel_relocated name into)
  install(CODE "gavel_install_relocated([[${CMAKE_SOURCE_DIR}/systemd/${name}]] [[${into}]]
    [[${CMAKE_INSTALL_BINDIR}]] [[${CMAKE_INSTALL_SBINDIR}]])")
endfunction()
gavel_relocated(gaveld.service lib/systemd/system)
gavel_relocated(gaveld-restart.service lib/systemd/system)
gavel_relocated(gavel-backup.service lib/systemd/system)
gavel_relocated(gavel-export@.service lib/systemd/system)
install(FILES systemd/gavel-backup.timer DESTINATION lib/systemd/system)
gavel_relocated(gaveld-restart ${CMAKE_INSTALL_SBINDIR})
gavel_relocated(gaveld-setup ${CMAKE_INSTALL_SBINDIR})
install(CODE "gavel_make_user()")

install(DIRECTORY containers/ DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)
install(DIRECTORY docs/images docs/monitoring docs/reference DESTINATION ${CMAKE_INSTALL_DOCDIR})
file(GLOB pages CONFIGURE_DEPENDS docs/*.md docs/openapi.yaml)
install(FILES docs/model/README.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/model)
install(FILES README.md CHANGELOG.md ${pages} DESTINATION ${CMAKE_INSTALL_DOCDIR})
