// Package raft has the interface of 2017, but it is not Raft. Terms follow the clock, and the servers lead in turn.
// Its mistake: a server takes office after a gap in its lock, without looking at the term again.
package raft

import (
	"sync"
	"time"

	"6.5840/labrpc"
)

type Persister struct{ state []byte }

func MakePersister() *Persister                 { return new(Persister) }
func (p *Persister) SaveRaftState(state []byte) { p.state = state }
func (p *Persister) SaveSnapshot([]byte)        {}
func (p *Persister) ReadRaftState() []byte      { return p.state }
func (p *Persister) ReadSnapshot() []byte       { return nil }

type ApplyMsg struct {
	Index       int
	Command     any
	UseSnapshot bool
}

type Raft struct {
	mu      sync.Mutex
	term    int
	leads   bool
	applyCh chan ApplyMsg
}

func (rf *Raft) GetState() (int, bool) { return rf.term, rf.leads }

// Start has another mistake: it skips an index.
func (rf *Raft) Start(command any) (int, int, bool) {
	rf.applyCh <- ApplyMsg{Index: 2, Command: command}
	return 2, rf.term, true
}

func (rf *Raft) takeOffice() {
	rf.mu.Lock()
	rf.leads = true
	rf.mu.Unlock()
}

func Make(peers []*labrpc.ClientEnd, me int, _ *Persister, applyCh chan ApplyMsg) *Raft {
	rf := &Raft{applyCh: applyCh}
	go func() {
		for rf.term < 5 {
			time.Sleep(400 * time.Millisecond)
			rf.term++
			rf.leads = false
			if rf.term%len(peers) == me {
				go rf.takeOffice()
			}
		}
	}()
	return rf
}
