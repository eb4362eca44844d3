//go:build !linux

package gavel

// killDescendants does nothing, because there is no portable way to list processes.
func killDescendants() {}
