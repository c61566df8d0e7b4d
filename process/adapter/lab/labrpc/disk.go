package labrpc

// Copies the solution's Persister to the journal, and back.

import (
	"bytes"
	"encoding/gob"
	"reflect"
	"strconv"
)

// Disk is the lab's Persister.
type Disk interface {
	ReadRaftState() []byte
	ReadSnapshot() []byte
}

var (
	disk  Disk
	saved struct{ State, Snapshot []byte }
	// savedCommands lists the commands in saved.State.
	savedCommands = "[]"
	snapshots     = map[int][]byte{}
	indexes       = map[string]int{}
)

func load(journal *value) {
	if len(journal.items) == 0 {
		return
	}
	decode(&journal.items[0], reflect.ValueOf(&saved))
	savedCommands = commandsIn(saved.State)
	state, snapshot := bytes.Clone(saved.State), bytes.Clone(saved.Snapshot)
	switch persister := disk.(type) {
	case interface{ Save(_, _ []byte) }:
		persister.Save(state, snapshot)
	case interface{ SaveStateAndSnapshot(_, _ []byte) }:
		persister.SaveStateAndSnapshot(state, snapshot)
	case interface {
		SaveRaftState([]byte)
		SaveSnapshot([]byte)
	}:
		persister.SaveRaftState(state)
		persister.SaveSnapshot(snapshot)
	default:
		panic("the Persister needs the lab's method Save, SaveStateAndSnapshot or SaveRaftState")
	}
	if len(snapshot) > 0 && isKV() {
		note("restored_snapshot", field("bytes", len(snapshot)))
	} else if len(snapshot) > 0 {
		applied = indexOf(snapshot)
		note("restored", field("index", applied))
	}
}

func save() {
	if disk == nil {
		return
	}
	state, snapshot := disk.ReadRaftState(), disk.ReadSnapshot()
	if bytes.Equal(state, saved.State) && bytes.Equal(snapshot, saved.Snapshot) {
		return
	}
	if isKV() && !bytes.Equal(snapshot, saved.Snapshot) {
		note("saved_snapshot", field("bytes", len(snapshot))+field("applied", applied))
	}
	saved.State, saved.Snapshot, savedCommands = bytes.Clone(state), bytes.Clone(snapshot), commandsIn(state)
	emit("orrery", "checkpoint", `,"records":[{"commands":`+savedCommands+encode(reflect.ValueOf(&saved))+`}]`)
	emit("orrery", "sync", "")
}

// commandsIn finds each int in an interface. Gob writes the type's name and id, a length, a zero, and twice the number.
func commandsIn(state []byte) string {
	var list []byte
	for _, rest := range bytes.Split(state, []byte("\x03int\x04"))[1:] {
		if len(rest) < 3 || rest[0] < 2 || len(rest) <= int(rest[0]) {
			continue
		}
		digits, number := rest[2:1+int(rest[0])], int64(0)
		for _, digit := range digits[min(1, len(digits)-1):] {
			number = number<<8 | int64(digit)
		}
		if number%2 == 0 {
			list = strconv.AppendInt(append(list, ','), number/2, 10)
		}
	}
	return string(enclose(list, 0, '[', ']'))
}

// snapshotAt is the state of the service after this index. It has the form of the tester's snapshots.
func snapshotAt(index int) []byte {
	if snapshots[index] == nil {
		var buffer bytes.Buffer
		gob.NewEncoder(&buffer).Encode(index)
		// An empty []any. Gob's own number for that type would differ between servers.
		buffer.WriteString("\x0c\xff\x81\x02\x01\x02\xff\x82\x00\x01\x10\x00\x00\x04\xff\x82\x00\x00")
		snapshots[index], indexes[buffer.String()] = buffer.Bytes(), index
	}
	return bytes.Clone(snapshots[index])
}

// indexOf is -1 for bytes that no service has made. Each snapshot reaches a server through snapshotAt.
func indexOf(snapshot []byte) int {
	if index, ok := indexes[string(snapshot)]; ok {
		return index
	}
	return -1
}
