//go:build !linux

package gavel

import "time"

func clockOfSleep() func() time.Duration { return wallClock }
