// Orrery appends what follows the imports to a file with loops. See process/src/wasm/overlay.rs.
package adapter

import orreryTime "time"

// An orreryLoop counts the rounds of one loop.
type orreryLoop struct {
	rounds int
	since  orreryTime.Time
	isBusy bool
}

// next pauses a loop that has made many rounds while the simulated clock stood still.
func (loop orreryLoop) next() orreryLoop {
	const firstRounds, laterRounds = 10000, 20
	if loop.rounds++; loop.rounds < firstRounds {
		return loop
	}
	if orreryTime.Since(loop.since) < orreryTime.Millisecond {
		loop.isBusy = true
		orreryTime.Sleep(10 * orreryTime.Millisecond)
	}
	loop.rounds, loop.since = 0, orreryTime.Now()
	if loop.isBusy {
		loop.rounds = firstRounds - laterRounds
	}
	return loop
}
