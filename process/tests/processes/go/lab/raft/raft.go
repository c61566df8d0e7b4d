// Package raft has the interface of the Raft lab, but it is not Raft. Server 1 leads for ever, and sends its whole state
// again and again. A command below 100 switches a mistake on.
package raft

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"sync"
	"time"

	"6.5840/labrpc"
)

const (
	panics = iota + 1
	appliesUnderLock
	allLead
	lowersTerm
	votesTwice
	forgetsVote
	mislabelsSnapshot
	repeatsSnapshot
	skipsIndex
	changesCommand
	returnsWrongIndex
	commitsAlone
	forgetsEntries
	ignoresNewerLog
	neverLeads
	followersNeverApply
	keepsLog
	countsOutsideLock
	alsoVotesForLeader // This one and the next are harmless.
	keepsLockBusy
)

const boss = 1

type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	Command                                   any
	Snapshot                                  []byte
	CommandIndex, SnapshotTerm, SnapshotIndex int
}

type Entry struct {
	Term    int
	Command any
}

type State struct {
	Base, Commit int
	Image        []byte
	Log          []Entry
}

type Ballot struct{ Term, Candidate int }
type Answer struct{ Yes bool }

type Raft struct {
	mu                             sync.Mutex
	disk                           *Persister
	me, mistake, choice, delivered int
	own                            State
}

func (s State) end() int { return s.Base + len(s.Log) }

func Make(peers []*labrpc.ClientEnd, me int, disk *Persister, applyCh chan ApplyMsg) *Raft {
	rf := &Raft{disk: disk, me: me, choice: -1}
	decoder := gob.NewDecoder(bytes.NewReader(disk.ReadRaftState()))
	decoder.Decode(&rf.choice)
	decoder.Decode(&rf.own)
	rf.delivered = rf.own.Base
	go rf.run(peers, applyCh)
	return rf
}

func (rf *Raft) run(peers []*labrpc.ClientEnd, applyCh chan ApplyMsg) {
	for round := 0; ; round++ {
		time.Sleep(500 * time.Millisecond)
		if rf.me == boss && round == rf.by(alsoVotesForLeader) || rf.me == 0 && round < rf.by(votesTwice)+rf.by(alsoVotesForLeader) {
			go peers[2].Call("Raft.RequestVote", Ballot{1, rf.me}, &Answer{})
		}
		for i, peer := range peers {
			if rf.me == boss && i != boss {
				go rf.push(peer, rf.own)
			}
		}
		if rf.me == boss || rf.mistake != followersNeverApply {
			rf.deliver(applyCh)
		}
	}
}

func (rf *Raft) save() {
	choice, own := rf.choice, rf.own
	if rf.mistake == forgetsVote {
		choice = -1
	}
	if rf.mistake == forgetsEntries && rf.me != boss {
		own.Log = nil
	}
	var buffer bytes.Buffer
	encoder := gob.NewEncoder(&buffer)
	encoder.Encode(choice)
	encoder.Encode(own)
	rf.disk.Save(buffer.Bytes(), own.Image)
}

// by is 1 if this mistake is on.
func (rf *Raft) by(mistake int) int {
	if rf.mistake == mistake {
		return 1
	}
	return 0
}

// occupyLock releases the lock only for an instant, after a time that differs among the servers.
func (rf *Raft) occupyLock() {
	for {
		rf.mu.Lock()
		time.Sleep(time.Duration([]int{1100, 30, 200}[rf.me]) * time.Millisecond)
		rf.mu.Unlock()
	}
}

func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return 1 - rf.by(lowersTerm), rf.me == boss && rf.mistake != neverLeads || rf.mistake == allLead
}

func (rf *Raft) Start(command any) (int, int, bool) {
	if command.(int) < 100 {
		if rf.mistake = command.(int); rf.mistake == keepsLockBusy {
			go rf.occupyLock()
		}
		return 0, 1, false
	}
	if rf.me != boss || rf.mistake == neverLeads {
		return 0, 1, false
	}
	index := rf.own.end() + 1
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.mistake != countsOutsideLock {
		index = rf.own.end() + 1
	}
	fmt.Println("accepted", command)
	rf.own.Log = append(rf.own.Log, Entry{1, command})
	rf.own.Commit += rf.by(commitsAlone)
	rf.save()
	return index + rf.by(returnsWrongIndex), 1, true
}

func (rf *Raft) RequestVote(ballot Ballot, answer *Answer) {
	if answer.Yes = rf.choice < 0 || rf.mistake == votesTwice || rf.mistake == alsoVotesForLeader; answer.Yes {
		rf.choice = ballot.Candidate
		rf.save()
	}
}

// push takes one follower for a majority, so it is right only for three servers.
func (rf *Raft) push(peer *labrpc.ClientEnd, state State) {
	var end int
	if peer.Call("Raft.Adopt", &state, &end) {
		rf.own.Commit = max(rf.own.Commit, end)
	}
}

func (rf *Raft) Adopt(state *State, end *int) {
	if rf.mistake == ignoresNewerLog && rf.me == 2 {
		rf.own.Log = []Entry{{2, nil}}
	} else if rf.own.end() <= state.end() {
		rf.own, *end = *state, state.end()
		rf.save()
	}
}

func (rf *Raft) Snapshot(index int, image []byte) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.own.Base < index && rf.mistake != keepsLog {
		rf.own = State{index, rf.own.Commit, image, rf.own.Log[index-rf.own.Base:]}
		rf.save()
	}
}

func (rf *Raft) deliver(applyCh chan ApplyMsg) {
	if rf.mistake == appliesUnderLock {
		rf.mu.Lock()
		defer rf.mu.Unlock()
	}
	own := rf.own
	if rf.delivered < own.Base || rf.mistake == repeatsSnapshot && 0 < own.Base {
		rf.delivered = own.Base
		applyCh <- ApplyMsg{SnapshotValid: true, Snapshot: own.Image, SnapshotIndex: own.Base + rf.by(mislabelsSnapshot)}
	}
	for rf.delivered < own.Commit {
		command := own.Log[rf.delivered-own.Base-rf.by(panics)].Command.(int) + rf.by(changesCommand)*(rf.me-boss)*50
		rf.delivered++
		applyCh <- ApplyMsg{CommandValid: true, Command: command, CommandIndex: rf.delivered + rf.by(skipsIndex)}
	}
}
