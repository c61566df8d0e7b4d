// Package raft replicates nothing. Server 1 leads for ever, and applies each command at once.
package raft

import tester "6.5840/tester1"

type Persister = tester.Persister

var MakePersister = tester.MakePersister

type ApplyMsg struct {
	CommandValid bool
	CommandIndex int
	Command      any
}

type Raft struct {
	Me, Index int
	ApplyCh   chan ApplyMsg
}

func (rf *Raft) GetState() (int, bool) {
	println("in GetState")
	return 1, rf.Me == 1
}

func (rf *Raft) Start(command any) (int, int, bool) {
	rf.Index++
	rf.ApplyCh <- ApplyMsg{true, rf.Index, command}
	return rf.Index, 1, true
}

func (rf *Raft) Ping(_ int, _ *int) {}
