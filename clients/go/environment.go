package gavel

import (
	"os"
	"strconv"
	"strings"
)

// An environment reads the GAVEL_ variables, and keeps the error for an invalid one.
type environment struct {
	isIgnored bool
	err       error
}

// get returns "" if the variable is not set. An empty one is an error, because a template that lacks a value would
// otherwise select the default cluster or identity.
func (e *environment) get(name string) string {
	text, isSet := os.LookupEnv(name)
	if e.isIgnored || !isSet {
		return ""
	}
	if strings.Trim(text, ", \t\r\n") == "" {
		e.err = badArgument("%s is set but empty: give it a value, or unset it", name)
		return ""
	}
	return text
}

// or reads the variable unless an option overrides it.
func (e *environment) or(option, name string) string {
	if option != "" {
		return option
	}
	return e.get(name)
}

func (e *environment) flag(name string, usual bool) bool {
	text := e.get(name)
	if text == "" {
		return usual
	}
	value, err := strconv.ParseBool(text)
	if err != nil {
		e.err = badArgument("%s must be true or false, not %q", name, text)
	}
	return value
}
