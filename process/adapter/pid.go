// Orrery appends what follows the imports to a file that asks for its process id. See process/src/wasm/overlay.rs.
package adapter

import orreryOS "os"

// orreryPid replaces Getpid, which is a constant in Go for WASI.
func orreryPid() (pid int) {
	digits, _ := orreryOS.Readlink("/proc/self")
	for _, digit := range digits {
		pid = 10*pid + int(digit-'0')
	}
	return pid
}
