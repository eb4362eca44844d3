#pragma once

#include <boost/system/result.hpp>

#include "base/invariant.h"

namespace gavel {

// A value, or why the world said no. For trouble that a caller is expected to meet: bad input, a
// reset connection. A broken promise of our own is an invariant() instead.
template <class T, class E = boost::system::error_code>
using Result = boost::system::result<T, E>;

}  // namespace gavel

namespace boost {

// Newer versions of Boost (1.92, for one) check operator* and report an error through this
// function. It is in the namespace of its second argument, so that the lookup finds it for every
// error type.
template <class Error>
[[noreturn]] void throw_exception_from_error(const Error&, const source_location&) {
    gavel::invariant_broken("only a Result with a value is dereferenced", __FILE__, __LINE__);
}

}  // namespace boost
