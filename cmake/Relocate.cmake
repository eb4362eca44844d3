# This script runs during `cmake --install`, because the prefix is not known earlier. The files in
# systemd/ are written for /usr, and it replaces their paths with the installed ones.

function(gavel_absolute result folder)
  cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_PREFIX NORMALIZE OUTPUT_VARIABLE prefix)
  if(NOT CMAKE_INSTALL_PREFIX)
    set(prefix /)
  endif()
  cmake_path(ABSOLUTE_PATH folder BASE_DIRECTORY "${prefix}" NORMALIZE)
  set(${result} "${folder}" PARENT_SCOPE)
endfunction()

# gavel_install_relocated(FILE INTO BINDIR SBINDIR)
function(gavel_install_relocated file into bindir sbindir)
  gavel_absolute(into "${into}")
  gavel_absolute(bin "${bindir}")
  gavel_absolute(sbin "${sbindir}")
  gavel_absolute(lib lib)
  if("${bin}${sbin}" MATCHES "['\"\\$%]")
    message(FATAL_ERROR "A unit cannot name a path with quotes, a backslash, $ or %: ${bin}")
  endif()
  set(permissions OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
  if(file MATCHES "[.]service$")
    string(REPLACE " " "\\x20" bin "${bin}")
    string(REPLACE " " "\\x20" sbin "${sbin}")
  else()
    list(APPEND permissions OWNER_EXECUTE GROUP_EXECUTE WORLD_EXECUTE)
  endif()
  file(READ "${file}" text)
  string(REGEX REPLACE "/usr/(bin|sbin|lib)" "@\\1@" text "${text}")
  string(CONFIGURE "${text}" text @ONLY)

  cmake_path(GET file FILENAME name)
  set(installed "$ENV{DESTDIR}${into}/${name}")
  # This copy creates the directory, and adds the file to the manifest.
  file(INSTALL "${file}" DESTINATION "${into}" PERMISSIONS ${permissions})
  # A shell may be reading the old script, so the file is replaced rather than overwritten.
  file(WRITE "${installed}.new" "${text}")
  file(CHMOD "${installed}.new" PERMISSIONS ${permissions})
  file(RENAME "${installed}.new" "${installed}")
  set(CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_MANIFEST_FILES}" PARENT_SCOPE)
endfunction()

# The unit cannot start without its user. The user is created only by an installation into the
# running system.
function(gavel_make_user)
  find_program(sysusers systemd-sysusers)
  if(sysusers AND "$ENV{DESTDIR}" STREQUAL "" AND CMAKE_INSTALL_PREFIX MATCHES "^/usr(/local)?$")
    execute_process(COMMAND ${sysusers} gavel.conf)
  endif()
endfunction()
