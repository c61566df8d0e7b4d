package labrpc

// The service above Raft. It starts commands, reads applyCh and takes snapshots, as the plan tells it.

import (
	"reflect"
	"time"
)

const (
	// stallsInARow is the number of messages on applyCh that one `stall` delays.
	stallsInARow = 3
	// firstFinalCommand is above the commands of any plan.
	firstFinalCommand = 1000
	finalInterval     = 500 * time.Millisecond
)

var (
	applied       int
	lastCommand   any
	snapshotEvery int
	stalls        int
	stallMs       int
)

func obey(kind string, body *value) {
	switch kind {
	case "start":
		start(body.get("command").number)
	case "snapshot":
		snapshotEvery = body.get("every").number
	case "stall":
		stalls, stallMs = stallsInARow, body.get("ms").number
	default:
		planDelays(kind, body)
	}
}

func start(command int) {
	if index, term, isLeader := server.Start(command); isLeader {
		note("started", field("command", command)+field("index", index)+field("term", term))
	}
}

// finish offers commands again and again once the faults are over, as the lab's tester does.
func finish(now time.Duration) {
	next := max(now, milliseconds(config.get("calm_ms").number))
	time.Sleep(next - now)
	close(calm)
	for ; ; next += finalInterval {
		stalls = 0
		delays.reached = nil
		snapshotEvery = config.get("final_snapshots").number
		if server != nil && config.get("final_commands").kind == 't' {
			go start(firstFinalCommand + int(next/finalInterval)*len(peers) + me)
		}
		time.Sleep(finalInterval)
	}
}

func stall() {
	if stalls > 0 {
		stalls--
		note("stalled", field("ms", stallMs))
		time.Sleep(milliseconds(stallMs))
	}
}

func receive(message any) {
	part := reflect.Indirect(reflect.ValueOf(message)).FieldByName
	if index, ok := commandIndex(part); ok {
		apply(index, part("Command").Interface())
	} else if valid := part("SnapshotValid"); valid.IsValid() && valid.Bool() {
		install(integer(part("SnapshotTerm")), integer(part("SnapshotIndex")), part("Snapshot").Bytes())
	}
}

// commandIndex reads the fields of an ApplyMsg, and returns false if it has no command.
func commandIndex(part func(string) reflect.Value) (int, bool) {
	if part("CommandValid").IsValid() && part("CommandIndex").IsValid() {
		return integer(part("CommandIndex")), part("CommandValid").Bool()
	}
	// This is the interface of 2017.
	if part("UseSnapshot").IsValid() && part("Index").IsValid() {
		return integer(part("Index")), !part("UseSnapshot").Bool()
	}
	return 0, false
}

func apply(index int, command any) {
	_, isOurs := command.(int)
	isPlaceholder := index == 0 && applied == 0 && (!isOurs || command.(int) <= 0)
	if isPlaceholder || tester.SkipsOldCommands && 0 < index && index <= applied {
		return
	}
	applied, lastCommand = index, command
	note("applied", field("index", index)+`,"command":`+string(appendShown(nil, reflect.ValueOf(command), 0)))
	stall()
	if raft, ok := server.(interface{ Snapshot(int, []byte) }); ok && snapshotEvery > 0 && index%snapshotEvery == 0 {
		note("snapshot", field("index", index))
		raft.Snapshot(index, snapshotAt(index))
	}
}

func install(term, index int, snapshot []byte) {
	if raft, ok := server.(interface{ CondInstallSnapshot(int, int, []byte) bool }); ok && tester.CallsCondInstall {
		if stall(); !raft.CondInstallSnapshot(term, index, snapshot) {
			return
		}
	}
	applied, lastCommand = index, nil
	note("installed", field("index", index)+field("content", indexOf(snapshot)))
	stall()
}
