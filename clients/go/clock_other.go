//go:build !linux

package gavel

import "time"

func suspendAwareClock() func() time.Duration { return wallClock }
