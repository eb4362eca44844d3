# This script writes a source file that names the current commit, and leaves an up-to-date file
# untouched. It runs in every build, because a new commit changes no file that the build tracks:
#   cmake -D SOURCE=FOLDER -D INTO=FILE -P commit.cmake
cmake_minimum_required(VERSION 4.4)

set(commit unknown)
execute_process(COMMAND git -C ${SOURCE} rev-parse --show-cdup
  OUTPUT_VARIABLE up RESULT_VARIABLE failed ERROR_QUIET OUTPUT_STRIP_TRAILING_WHITESPACE)
# If the sources were unpacked inside another repository, its commit does not describe them.
if(NOT failed AND up STREQUAL "")
  execute_process(COMMAND git -C ${SOURCE} describe --always --exclude=* --abbrev=12 --dirty=+
    OUTPUT_VARIABLE found RESULT_VARIABLE failed ERROR_QUIET OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(NOT failed)
    set(commit ${found})
  endif()
endif()
file(CONFIGURE OUTPUT ${INTO} CONTENT "#include \"tests/simulation/commit.h\"

const char* gavel::simulation::commit() { return \"${commit}\"; }
")
