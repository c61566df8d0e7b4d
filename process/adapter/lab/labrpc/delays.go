package labrpc

// Delays goroutines before their locks, as a real scheduler can.

import "time"

// delays is the plan's last `preempt` or `suspend`. It selects a quarter of the places, and delays one goroutine at each.
var delays struct {
	group, ms int
	// A suspension can outlast an election. So it ends with the faults, and does not count as a deadlock.
	isSuspension bool
	reached      map[string]bool
}

func planDelays(kind string, body *value) {
	if kind == "preempt" || kind == "suspend" {
		delays.group = body.get("group").number
		delays.ms = body.get("ms").number
		delays.isSuspension = kind == "suspend"
		delays.reached = map[string]bool{}
	}
}

// BeforeLock is called before each Lock of the solution.
func BeforeLock(number int, place string) {
	isSelected := uint32((number+1)*(2*delays.group+1))*2654435761>>30 == 0
	if delays.reached == nil || isLooking || !isSelected || delays.reached[place] {
		return
	}
	delays.reached[place] = true
	note("preempted", textField("at", place)+field("ms", delays.ms))
	if delays.isSuspension {
		suspend(milliseconds(delays.ms))
	} else {
		time.Sleep(milliseconds(delays.ms))
	}
	note("resumed", textField("at", place))
}

func suspend(length time.Duration) {
	select {
	case <-time.After(length):
	case <-calm:
	}
	// GetState may have waited for another lock that this goroutine holds.
	if !askedAt.IsZero() {
		askedAt = time.Now()
	}
}
