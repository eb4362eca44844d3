package gavel

import (
	"syscall"
	"time"
	"unsafe"
)

const clockBoottime = 7

func sinceBoot() (time.Duration, syscall.Errno) {
	var now syscall.Timespec
	_, _, errno := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&now)), 0)
	return time.Duration(now.Nano()), errno
}

// suspendAwareClock chooses the clock once, because times from two clocks cannot be compared.
func suspendAwareClock() func() time.Duration {
	if _, errno := sinceBoot(); errno != 0 {
		return wallClock
	}
	return func() time.Duration {
		now, _ := sinceBoot()
		return now
	}
}
