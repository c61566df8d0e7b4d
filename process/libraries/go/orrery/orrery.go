// Package orrery runs a node under Orrery or Maelstrom. Embed Node in a struct, define its handlers, and call Run.
package orrery

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand"
	"os"
	"reflect"
	"runtime/debug"
	"sort"
	"strings"
	"time"
)

type Body = map[string]any // A JSON object. Numbers arrive as float64, and As converts them.
type Message struct {
	Src, Type string
	Body      Body
	Now, Draw int64 // The sources of Node.Now and Node.Random.
}

// Node is the library's part of a node. Every start creates a new one. Global variables outlive a run, so avoid them.
type Node struct {
	ID, Role, reportedRole                 string
	NodeIDs, Peers, names                  []string
	Config, user                           any
	Restarts, Epoch, reportedEpoch, lastID int
	Now                                    time.Time // The node's clock at the start of this turn.
	Random                                 *rand.Rand
	source                                 splitMix64
	turns                                  bool
	lines                                  []byte
	calls                                  map[string]func(Message)
	deadlines                              map[string]time.Time
}

// Handlers has defaults in Node. A node may add the methods of saver.
type Handlers interface {
	OnStart(journal []any)
	OnMessage(message Message) // From a node. Replies to RPC go to their callbacks instead.
	OnRequest(request Message) // From a client.
	OnTimer(name string)
	OnConnection(peer string, connected bool)
	Show() any // The state that the debugger shows.
	node() *Node
}
type saver interface {
	Save() any
	Load(saved any)
}

// ReplayEvent is the number of the current event in a replay, for the conditions of breakpoints.
var ReplayEvent int

var stdout, inbox = os.Stdout, make(chan Message) // Only real time uses the inbox.

func init()                               { os.Stdout = os.Stderr } // Standard output belongs to the protocol.
func (n *Node) node() *Node               { return n }
func (n *Node) Show() any                 { return n.user }
func (n *Node) OnStart([]any)             {}
func (n *Node) OnMessage(Message)         {}
func (n *Node) OnRequest(m Message)       { n.ReplyError(m, 10, "this node does not support "+m.Type) }
func (n *Node) OnTimer(string)            {}
func (n *Node) OnConnection(string, bool) {}
func (n *Node) Append(record any)         { n.Send("orrery", Body{"type": "append", "record": record}) }
func (n *Node) Sync()                     { n.Send("orrery", Body{"type": "sync"}) }
func (n *Node) Note(name string, facts Body) {
	n.Send("orrery", with(with(facts, "name", name), "type", "note"))
}
func (n *Node) Checkpoint(records []any) {
	n.Send("orrery", Body{"type": "checkpoint", "records": append([]any{}, records...)})
}
func (n *Node) Send(dest string, body Body) {
	if n.turns && dest != "orrery" {
		n.checkMessage(dest, body)
	}
	if n.turns || dest != "orrery" {
		n.lines = fmt.Appendf(n.lines, `{"src":%q,"dest":%q,"body":%s}`+"\n", n.ID, dest, must(json.Marshal(body)))
	}
}
func (n *Node) checkMessage(dest string, body Body) {
	if body == nil {
		panic("a message needs a body, not nil")
	}
	if kind, isSet := body["type"]; isSet {
		if _, isText := kind.(string); !isText && must(json.Marshal(kind))[0] != '"' {
			panic(fmt.Sprintf(`a body needs a string as its "type", not %v`, kind))
		}
	}
	if len(n.lines) > 64<<20 { // Orrery accepts less.
		panic("this handler has sent more than 64 MiB: does its loop end?")
	}
	isKnown := strings.HasPrefix(dest, "c") || strings.HasSuffix(dest, "-kv") || dest == "lin-tso"
	for _, name := range n.names {
		isKnown = isKnown || name == dest
	}
	if !isKnown {
		panic(fmt.Sprintf("the destination must be one of %q, not %q", n.names, dest))
	}
}
func (n *Node) Reply(to Message, b Body) { n.Send(to.Src, with(b, "in_reply_to", to.Body["msg_id"])) }
func (n *Node) ReplyError(to Message, code int, text string) {
	n.Reply(to, Body{"type": "error", "code": code, "text": text})
}

// RPC sends a request. The callback gets the first reply, or error 0 after a timeout other than 0.
func (n *Node) RPC(dest string, body Body, callback func(Message), timeout time.Duration) {
	n.lastID++
	name := fmt.Sprint("rpc:", n.lastID)
	n.calls[name] = func(reply Message) {
		delete(n.calls, name)
		if reply.Src == "orrery" {
			reply = Message{Src: dest, Type: "error", Body: Body{"type": "error", "code": 0.0, "text": "timeout"}}
		} else if timeout != 0 {
			n.CancelTimer(name)
		}
		callback(reply)
	}
	if n.Send(dest, with(body, "msg_id", n.lastID)); timeout != 0 {
		n.SetTimer(name, timeout)
	}
}

// SetTimer sets a timer that fires once, or moves it. Names that start with "rpc:" are reserved.
func (n *Node) SetTimer(name string, after time.Duration) {
	if !n.turns {
		n.deadlines[name] = n.Now.Add(after)
		time.AfterFunc(after, func() { inbox <- Message{Src: "orrery", Type: "timer", Body: Body{"name": name}} })
	}
	n.Send("orrery", Body{"type": "set_timer", "name": name, "after": uint64(math.Max(0, float64(after)))})
}
func (n *Node) CancelTimer(name string) {
	delete(n.deadlines, name)
	n.Send("orrery", Body{"type": "cancel_timer", "name": name})
}

// As converts a JSON value to a type such as int, []string or a struct. It panics if the value does not fit.
func As[T any](value any) (result T) {
	err := json.Unmarshal(must(json.Marshal(value)), &result)
	return must(result, err)
}

// Run runs the node until its input ends.
func Run(create func() Handlers) {
	defer func() {
		if cause := recover(); cause != nil {
			fmt.Fprintf(os.Stderr, "panic: %v\n%s", cause, debug.Stack())
			os.Exit(1)
		}
	}()
	source := os.Stdin
	if path := os.Getenv("ORRERY_REPLAY"); path != "" { // `orrery replay --debug` writes this file.
		source = must(os.Open(path))
	}
	var h Handlers
	for input := json.NewDecoder(source); input.More(); {
		if m := read(input); m.Type == "init" && m.Src[0] == 'c' {
			h = create()
			if h.node().start(h, m); !h.node().turns {
				h.node().runInRealTime(h, input)
			}
		} else if h != nil {
			h.node().turn(h, m)
		} else {
			go func() { inbox <- m }() // In real time, a peer's message can overtake init.
		}
	}
}
func (n *Node) runInRealTime(h Handlers, input *json.Decoder) {
	go func() {
		for input.More() {
			inbox <- read(input)
		}
		inbox <- Message{}
	}()
	for m := <-inbox; m.Src != ""; m = <-inbox {
		if name, _ := m.Body["name"].(string); m.Src != "orrery" {
			n.turn(h, m)
		} else if due, set := n.deadlines[name]; set && time.Until(due) <= 0 { // The timer may have moved.
			delete(n.deadlines, name)
			n.turn(h, m)
		}
	}
}
func (n *Node) start(h Handlers, m Message) {
	n.ID, n.NodeIDs, n.Config = As[string](m.Body["node_id"]), As[[]string](m.Body["node_ids"]), m.Body["config"]
	n.Restarts, n.turns, n.Random = As[int](m.Body["restarts"]), m.Body["turns"] != nil, rand.New(&n.source)
	n.user, n.calls, n.deadlines = h, map[string]func(Message){}, map[string]time.Time{}
	n.names = append(n.names, n.NodeIDs...) // The node may change NodeIDs.
	for _, id := range n.NodeIDs {
		if id != n.ID {
			n.Peers = append(n.Peers, id)
		}
	}
	// Each start has its own range of ids. Maelstrom does not count restarts, so the clock separates them there.
	if n.lastID = n.Restarts * 1e9; !n.turns {
		n.lastID = int(time.Now().UnixMicro())
		n.Reply(m, Body{"type": "init_ok"})
	}
	n.turn(h, m)
}
func (n *Node) turn(h Handlers, m Message) {
	if n.Now = time.Unix(0, m.Now).UTC(); !n.turns {
		n.Now, m.Draw = time.Now(), time.Now().UnixNano()+int64(n.lastID)
	}
	n.Random.Seed(m.Draw)
	dest, done := "orrery", Body{"type": "turn_ok"}
	if m.Src == "orrery" {
		n.onEvent(h, m, done)
	} else if m.Src[0] == 'c' && m.Type == "init" {
		h.OnStart(As[[]any](m.Body["journal"]))
		features := []string{"reuse", "show", "batch", "drew"}
		if _, saves := h.(saver); saves {
			features = append(features, "save")
		}
		dest, done = m.Src, Body{"type": "init_ok", "in_reply_to": m.Body["msg_id"], "turns": 1, "features": features}
	} else if m.Src[0] == 'c' {
		h.OnRequest(m)
	} else if m.Body["in_reply_to"] == nil {
		h.OnMessage(m)
	} else if call := n.calls[fmt.Sprintf("rpc:%.0f", m.Body["in_reply_to"])]; call != nil {
		call(m)
	} else {
		fmt.Fprintln(os.Stderr, "no call waits for this reply, so it is dropped")
	}
	if n.source != splitMix64(m.Draw) {
		done["drew"] = true
	}
	if n.Role != n.reportedRole || n.Epoch != n.reportedEpoch {
		done["role"], done["epoch"], n.reportedRole, n.reportedEpoch = n.Role, n.Epoch, n.Role, n.Epoch
	}
	if n.turns && len(done) == 1 { // Most turns end so, and encoding a map is slow.
		n.lines = append(n.lines, `{"src":"`+n.ID+`","dest":"orrery","body":{"type":"turn_ok"}}`+"\n"...)
	} else if n.turns {
		n.Send(dest, done)
	}
	must(stdout.Write(n.lines))
	n.lines = n.lines[:0]
}
func (n *Node) onEvent(h Handlers, m Message, done Body) {
	switch name, _ := m.Body["name"].(string); {
	case m.Type == "timer" && n.calls[name] != nil:
		n.calls[name](m)
	case m.Type == "timer":
		h.OnTimer(name)
	case m.Type == "connected" || m.Type == "disconnected":
		h.OnConnection(m.Body["peer"].(string), m.Type == "connected")
	case m.Type == "show":
		defer func() { _ = recover() }() // Looking at a node must not change the run.
		done["state"] = Body{"error": "Show panicked"}
		done["state"] = plain(reflect.ValueOf(h.Show()), map[reflect.Value]bool{})
	case m.Type == "save" && len(n.calls) == 0:
		if saved := h.(saver).Save(); saved != nil {
			done["saved"] = []any{n.Role, n.Epoch, n.lastID, saved}
		}
	case m.Type == "load":
		s := m.Body["saved"].([]any)
		n.Role, n.Epoch, n.lastID, n.calls = s[0].(string), As[int](s[1]), As[int](s[2]), map[string]func(Message){}
		h.(saver).Load(s[3])
	}
}

// plain converts any value to one that has the same JSON in every process. A map to struct{} is a set.
func plain(v reflect.Value, path map[reflect.Value]bool) any {
	if !v.IsValid() || v.Kind() == reflect.Uintptr || path[v] || len(path) > 64 {
		return nil
	}
	path[v] = true
	defer delete(path, v)
	object, list := Body{}, []any{}
	switch kind := v.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Interface:
		return plain(v.Elem(), path)
	case kind == reflect.String:
		return v.String()
	case kind <= reflect.Float64 && json.Valid(fmt.Append(nil, v)): // Booleans and finite numbers.
		return json.RawMessage(fmt.Sprint(v))
	case kind <= reflect.Complex128:
		return fmt.Sprint(v)
	case kind == reflect.Slice || kind == reflect.Array:
		for i := 0; i < v.Len(); i++ {
			list = append(list, plain(v.Index(i), path))
		}
		return list
	case kind == reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			key := plain(entry.Key(), path)
			list, object[fmt.Sprintf("%s", key)] = append(list, key), plain(entry.Value(), path)
		}
		if v.Type().Elem().Size() == 0 { // Padding puts 9 before 10.
			sort.Slice(list, func(i, j int) bool { return fmt.Sprintf("%20s", list[i]) < fmt.Sprintf("%20s", list[j]) })
			return list
		}
	case kind == reflect.Struct:
		for i := 0; i < v.NumField(); i++ {
			if field := v.Type().Field(i); field.Type != reflect.TypeOf(Node{}) {
				object[field.Name] = plain(v.Field(i), path)
			}
		}
	}
	return object
}

type splitMix64 uint64 // The standard source takes longer to seed than a whole turn.

func (s *splitMix64) Seed(seed int64) { *s = splitMix64(seed) }
func (s *splitMix64) Int63() int64 {
	*s += 0x9e3779b97f4a7c15
	z := (*s ^ *s>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return int64((z ^ z>>31) >> 1)
}
func read(input *json.Decoder) Message {
	var line struct {
		Message
		Event int
		Title string
	}
	err := input.Decode(&line)
	if line.Title != "" {
		ReplayEvent = line.Event
		fmt.Fprintln(os.Stderr, line.Title)
	}
	line.Type, _ = line.Body["type"].(string)
	return must(line.Message, err)
}
func with(body Body, key string, value any) Body {
	result := Body{}
	for k, v := range body {
		result[k] = v
	}
	if value != nil {
		result[key] = value
	}
	return result
}
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
