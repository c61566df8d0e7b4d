// An echo with a long loop in every request. Its arguments are the form of the loop and its number of rounds.
package main

import (
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"unmodified/node"
)

type stock struct {
	sync.Mutex
	left int
}

func (s *stock) take() bool {
	s.left--
	return s.left > 0
}

func (s *stock) takeLocked() bool {
	s.Lock()
	defer s.Unlock()
	return s.take()
}

func work(form string, rounds int) {
	s := stock{left: rounds}
	switch form {
	case "counted":
		for rounds > 0 {
			rounds--
		}
	case "nested":
		outer := stock{left: 4}
		for outer.take() {
			s.left = rounds
			for s.take() {
			}
		}
	case "locked":
		for s.takeLocked() {
		}
	case "waiting":
		var done atomic.Bool
		time.AfterFunc(50*time.Millisecond, func() { done.Store(true) })
		for {
			if done.Load() {
				break
			}
		}
	case "stuck":
		var done atomic.Bool
		for !done.Load() {
		}
	}
}

func main() {
	rounds, _ := strconv.Atoi(os.Args[2])
	node.Run(func(message node.Message) node.Body {
		if message.Body["type"] != "echo" {
			return node.Body{}
		}
		work(os.Args[1], rounds)
		return node.Body{"echo": message.Body["echo"]}
	})
}
