// Package toy stands behind the interfaces of all key/value labs, but solves none. One server has all data, keys with the same
// first letter are one key, and the name of a key switches a mistake on.
package toy

import (
	"bytes"
	"encoding/gob"
	"strings"
	"sync"
	"time"

	"6.5840/kvsrv1/rpc"
	"6.5840/labrpc"
	"6.5840/raft"
)

type (
	Read  struct{}
	Write struct {
		Text    string
		Version rpc.Tversion
	}
	// Overwrite and Extend have no versions. The server takes a known text for a retry.
	Overwrite struct{ Text string }
	Extend    struct{ Text string }
)

type Request struct {
	Key    string
	Action any
}

type Cell struct {
	Text    string
	Version rpc.Tversion
	Err     rpc.Err
	// Put is the text of the last Overwrite.
	Put string
}

type Server struct {
	mu    sync.Mutex
	Raft  *raft.Raft
	peers []*labrpc.ClientEnd
	disk  *raft.Persister
	cells map[byte]Cell
}

func init() {
	for _, action := range []any{Read{}, Write{}, Overwrite{}, Extend{}} {
		gob.Register(action)
	}
}

func Start(peers []*labrpc.ClientEnd, me int, disk *raft.Persister) *Server {
	s := &Server{peers: peers, disk: disk, cells: map[byte]Cell{}}
	s.Raft = &raft.Raft{Me: me, ApplyCh: make(chan raft.ApplyMsg, 1)}
	gob.NewDecoder(bytes.NewReader(disk.ReadSnapshot())).Decode(&s.cells)
	return s
}

func (s *Server) Do(request Request, reply *Cell) {
	switch request.Key {
	case "hangs":
		select {}
	case "oversleeps":
		s.awaitWakeUp()
	case "slow":
		time.Sleep(700 * time.Millisecond)
	case "panics":
		s.cells = nil
	}
	go s.ping(request.Key)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Raft.Start(request)
	<-s.Raft.ApplyCh
	*reply = s.apply(request)
	if request.Action != (Read{}) {
		s.save(request.Key)
	}
}

// awaitWakeUp waits for ever if its goroutine is delayed before the lock.
func (s *Server) awaitWakeUp() {
	wakeUp := make(chan bool)
	time.AfterFunc(5*time.Millisecond, func() {
		select {
		case wakeUp <- true:
		default:
		}
	})
	s.mu.Lock()
	s.mu.Unlock()
	<-wakeUp
}

func (s *Server) ping(key string) {
	for s.peers != nil && s.peers[0].Call("Raft.Ping", 0, new(int)) && key == "storms" {
	}
}

// apply returns the cell as it was before the request.
func (s *Server) apply(request Request) Cell {
	old := s.cells[request.Key[0]]
	next := old
	old.Err = "OK"
	switch action := request.Action.(type) {
	case Read:
		if old.Version == 0 {
			old.Err = "ErrNoKey"
		}
	case Write:
		if action.Version == old.Version || request.Key == "repeats" {
			next = Cell{Text: action.Text, Version: old.Version + 1}
		} else {
			old.Err = "ErrVersion"
		}
	case Overwrite:
		if action.Text != old.Put {
			next.Text = action.Text
			next.Put = action.Text
		}
	case Extend:
		if before, _, isKnown := strings.Cut(old.Text, action.Text); isKnown && request.Key != "repeats" {
			old.Text = before
		} else {
			next.Text += action.Text
		}
	}
	s.cells[request.Key[0]] = next
	return old
}

func (s *Server) save(key string) {
	var snapshot bytes.Buffer
	gob.NewEncoder(&snapshot).Encode(s.cells)
	switch key {
	case "forgets":
		s.disk.Save(nil, []byte("empty"))
	case "grows":
		s.disk.Save(make([]byte, 8001), nil)
		time.Sleep(3 * time.Second)
	default:
		s.disk.Save(nil, snapshot.Bytes())
	}
}
