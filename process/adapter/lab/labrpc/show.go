package labrpc

// Reports the server's state after each event. Doing so only on request would change the schedule of its goroutines.

import (
	"bytes"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	deepest   = 6
	mostItems = 500
)

var (
	looks     = make(chan bool, 1)
	isLooking bool
	// askedAt is when the call of Make or GetState began that has not returned.
	askedAt time.Time
	role    = "follower"
	term    int
	// entries is the slice in the server's struct that is most like a log.
	entries                  reflect.Value
	hasNameOfLog             bool
	summary, previousSummary []byte
	state, previousState     []byte
	entryTypes               = map[reflect.Type]*entryType{}
)

// watch asks for role and term. GetState may wait for a lock, so it has a goroutine of its own.
func watch(isMade chan bool) {
	askedAt = time.Now()
	<-isMade
	askedAt = time.Time{}
	for range looks {
		if server != nil {
			askForRole()
		}
		report(0)
	}
}

func askForRole() {
	var isLeader bool
	askedAt = time.Now()
	isLooking = true
	term, isLeader = server.GetState()
	askedAt = time.Time{}
	isLooking = false
	switch {
	case isLeader:
		role = "leader"
		candidacy = -1
	case term == candidacy:
		role = "candidate"
	default:
		role = "follower"
	}
}

// look is called when all goroutines wait. It is called again if no report follows.
func look() {
	if askedAt.IsZero() {
		looks <- true
	} else {
		report(1 + int(time.Since(askedAt).Seconds()))
	}
}

// report writes what has changed. `blocked` counts the begun seconds for which the server has not answered.
func report(blocked int) {
	save()
	scheduleKeepAlives()
	entries, hasNameOfLog = reflect.Value{}, false
	state, previousState = appendState(previousState[:0]), state
	out := append(append(previousSummary[:0], `,"role":"`...), role...)
	out = appendNumber(out, `","epoch":`, max(term, 0))
	out = appendNumber(out, `,"raft_lab":{"applied":`, applied)
	out = appendNumber(out, `,"blocked":`, blocked)
	out = appendNumber(out, `,"state_bytes":`, len(saved.State))
	out = appendNumber(out, `,"snapshot_bytes":`, len(saved.Snapshot))
	out = appendNumber(out, `,"snapshot":`, max(indexOf(saved.Snapshot), 0))
	if isKV() {
		out = appendNumber(out, `,"is_kv":true,"handlers":`, len(running))
	}
	out = append(append(out, `,"saved":`...), savedCommands...)
	out = append(append(out, `,"rival":`...), rival...)
	summary, previousSummary, rival = append(appendLog(out), '}'), summary, "null"
	changes := ""
	if !bytes.Equal(summary, previousSummary) {
		changes = string(summary)
	}
	if !bytes.Equal(state, previousState) {
		changes += `,"state":` + string(state)
	}
	emit("orrery", "turn_ok", changes)
}

// appendState writes the fields of the Raft, or of each service of a key/value server.
func appendState(out []byte) []byte {
	if !isKV() {
		return appendShown(out, inside(reflect.ValueOf(server)), 0)
	}
	start := len(out)
	for _, service := range services {
		out = append(out, `,"`+serviceName(service)+`":`...)
		out = appendShown(out, service, 0)
	}
	return enclose(out, start, '{', '}')
}

func appendNumber(out []byte, before string, n int) []byte {
	return strconv.AppendInt(append(out, before...), int64(n), 10)
}

// isShown leaves out locks, timers, channels and the lab's own objects.
func isShown(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return t != reflect.TypeOf(server) && t != reflect.TypeOf(disk) && (t.Elem() == t || isShown(t.Elem()))
	case reflect.Chan, reflect.Func, reflect.UnsafePointer:
		return false
	case reflect.Struct:
		path := t.PkgPath()
		return path == "" || path == "sync/atomic" || strings.HasPrefix(path, "lab/") && path != "lab/labrpc"
	}
	return true
}

func appendShown(out []byte, v reflect.Value, depth int) []byte {
	switch kind, start := v.Kind(), len(out); {
	case isInteger(v), kind == reflect.Bool, kind == reflect.Invalid:
		return appendValue(out, v)
	case kind == reflect.String:
		return append(out, quote(v.String())...)
	case v.CanFloat():
		return append(out, quote(strconv.FormatFloat(v.Float(), 'g', -1, 64))...)
	case depth > deepest:
	case kind == reflect.Pointer, kind == reflect.Interface && (v.IsNil() || isShown(v.Elem().Type())):
		return appendShown(out, v.Elem(), depth)
	case kind == reflect.Struct:
		return appendStruct(out, v, depth)
	// The snapshots and logs of a key/value server are too large to be written after each event.
	case isKV() && isBytes(v):
		return append(appendNumber(out, `"`, v.Len()), ` bytes"`...)
	case isKV() && kind == reflect.Slice && entryTypeOf(v.Type().Elem()) != nil:
		return append(appendNumber(out, `"`, v.Len()), ` entries"`...)
	case isBytes(v):
		return appendValue(out, v)
	case kind == reflect.Slice, kind == reflect.Array:
		for i := 0; i < min(v.Len(), mostItems); i++ {
			out = appendShown(append(out, ','), v.Index(i), depth+1)
		}
		return enclose(out, start, '[', ']')
	case kind == reflect.Map:
		var pairs []string
		for pair := v.MapRange(); pair.Next() && len(pairs) < mostItems; {
			key := strings.Trim(string(appendShown(nil, pair.Key(), depth+1)), `"`)
			pairs = append(pairs, quote(key)+":"+string(appendShown(nil, pair.Value(), depth+1)))
		}
		slices.Sort(pairs)
		return append(out, "{"+strings.Join(pairs, ",")+"}"...)
	}
	return append(out, `".."`...)
}

func appendStruct(out []byte, v reflect.Value, depth int) []byte {
	start := len(out)
	for _, it := range fieldsOf(v.Type()) {
		part := v.Field(it.index)
		if it.name == "v" && v.Type().PkgPath() == "sync/atomic" {
			return appendShown(out[:start], part, depth+1)
		}
		if part.Kind() == reflect.Slice && !hasNameOfLog && entryTypeOf(part.Type().Elem()) != nil && !it.mentions("appl", "queue", "pend", "buf", "commit") {
			if hasNameOfLog = slices.Contains([]string{"log", "logs", "logentries"}, it.lower); hasNameOfLog || !entries.IsValid() {
				entries = part
			}
		}
		if it.isShown {
			out = appendShown(append(out, it.key...), part, depth+1)
		}
	}
	return enclose(out, start, '{', '}')
}

// An entryType has the positions of the fields of a log entry. The index is optional.
type entryType struct{ term, command, index int }

func entryTypeOf(t reflect.Type) *entryType {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	found, ok := entryTypes[t]
	if ok {
		return found
	}
	found = &entryType{-1, -1, -1}
	for _, it := range fieldsOf(t) {
		switch v := reflect.Zero(t).Field(it.index); {
		case v.Kind() == reflect.Interface:
			found.command = it.index
		case !isInteger(v) || it.mentions("snap", "prev", "commit"):
		case it.mentions("term"):
			found.term = it.index
		case it.mentions("index", "idx"):
			found.index = it.index
		}
	}
	if found.term < 0 || found.command < 0 || t.Name() == "ApplyMsg" {
		found = nil
	}
	entryTypes[t] = found
	return found
}

// appendLog writes term and command of each entry, and the index of the first. That index is a guess, and only drawn.
func appendLog(out []byte) []byte {
	if !entries.IsValid() || isKV() {
		return out
	}
	out = append(out, `,"log":`...)
	fields, start, first := entryTypeOf(entries.Type().Elem()), len(out), max(indexOf(saved.Snapshot), 0)+1
	for i := 0; i < min(entries.Len(), mostItems); i++ {
		entry, term, command, index := inside(entries.Index(i)), 0, 0, 0
		if entry.IsValid() {
			term = integer(entry.Field(fields.term))
			if v := entry.Field(fields.command).Elem(); v.CanInt() {
				command = max(integer(v), 0)
			}
			if fields.index >= 0 {
				index = integer(entry.Field(fields.index))
			}
		}
		last, _ := lastCommand.(int)
		switch {
		case index > 0:
			first = index - i
		case command > 0 && command == last:
			first = applied - i
		case i == 0 && command == 0:
			first--
		}
		out = append(appendNumber(appendNumber(out, ",[", max(term, 0)), ",", command), ']')
	}
	return appendNumber(enclose(out, start, '[', ']'), `,"first":`, max(first, 0))
}
