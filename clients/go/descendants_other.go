//go:build !linux

package gavel

// These functions do nothing, because there is no portable way to list processes.

func recordDescendants(*hold) {}
func killOrphans(*hold)       {}
func killDescendants()        {}
