// Package labrpc takes the place of the labs' network and tester. See process/src/lab/mod.rs.
//
// Go for WASI has one thread and preempts no goroutine, so nothing here needs a lock.
//
// Saved runs must repeat. A new map or goroutine changes the runtime's random numbers, so new behaviour needs a key of the
// config that switches it on.
package labrpc

import (
	"bufio"
	"log"
	"math/rand"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Server is what the solutions of all years have in common.
type Server interface {
	GetState() (int, bool)
	Start(any) (int, int, bool)
}

// Tester says how the lab's own tester treats a solution.
type Tester struct {
	// CallsCondInstall is true in 2021 and 2022.
	CallsCondInstall bool
	// SkipsOldCommands is true in 2021.
	SkipsOldCommands bool
}

var (
	server Server
	tester Tester
	peers  []*ClientEnd
	me     int
	// self is the name of this node.
	self   string
	input  *bufio.Reader
	config *value
	random uint64
	line   []byte
	// calm is closed when the plan has no more faults and operations to begin.
	calm = make(chan bool)
)

// This runs before the solution's package is initialized.
func init() {
	os.Stdout = os.Stderr
	log.SetFlags(0)
	// Few runs are long enough to need the collector.
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(96 << 20)
}

// Serve runs one server of the Raft lab. `create` is the solution's Make.
func Serve[P Disk, M any, S Server](style Tester, persister P, create func([]*ClientEnd, int, P, chan M) S) {
	tester = style
	body := initialize(persister)
	for i, peer := range body.get("node_ids").items {
		peers = append(peers, &ClientEnd{name: peer.text})
		if peer.text == self {
			me = i
		}
	}
	go finish(time.Duration(body.get("now").number))
	isMade := make(chan bool)
	go func() {
		applyCh := make(chan M)
		server = create(append([]*ClientEnd{}, peers...), me, persister, applyCh)
		reseed()
		close(isMade)
		for message := range applyCh {
			receive(message)
		}
	}()
	listen(isMade, obey)
}

// initialize answers `init`, restores the Persister, and returns the body of that message.
func initialize(persister Disk) *value {
	input = bufio.NewReader(os.Stdin)
	first, _ := input.ReadString('\n')
	body := parse(first).get("body")
	disk = persister
	self = body.get("node_id").text
	config = body.get("config")
	random = rand.Uint64()
	lastCall = body.get("restarts").number * 10000
	emit("c0", "init_ok", `,"in_reply_to":1`)
	load(body.get("journal"))
	return body
}

// reseed undoes a constant seed. The lab's servers share one generator, so equal seeds do not give them equal timeouts.
func reseed() { rand.Seed(int64(draw(1 << 30))) }

// listen handles all further input. `obey` gets the plan's requests.
func listen(isMade chan bool, obey func(string, *value)) {
	go watch(isMade)
	for {
		text, _ := input.ReadString('\n')
		if text == "\n" {
			look()
			continue
		}
		message := parse(text)
		go dispatch(message.get("src").text, message.get("body"), isMade, obey)
	}
}

func dispatch(src string, body *value, isMade chan bool, obey func(string, *value)) {
	kind := body.get("type").text
	if kind == "goroutines" {
		stacks := make([]byte, 1<<20)
		note(kind, `,"stacks":`+quote(string(stacks[:runtime.Stack(stacks, true)])))
		return
	}
	<-isMade
	switch id := body.get("in_reply_to").number; {
	case strings.HasPrefix(src, "c"):
		emit(src, "ok", field("in_reply_to", body.get("msg_id").number))
		obey(kind, body)
	case kind == keepAlive:
		keepWaiting(body)
	case id != 0:
		answer(id, body)
	default:
		handle(src, kind, body)
	}
}

// draw returns a number below n. It leaves the solution's own random numbers alone.
func draw(n int) int {
	random = random*6364136223846793005 + 1442695040888963407
	return int(random>>33) % n
}

func milliseconds(n int) time.Duration { return time.Duration(n) * time.Millisecond }

func field(name string, n int) string { return `,"` + name + `":` + strconv.Itoa(n) }

func textField(name, text string) string { return `,"` + name + `":` + quote(text) }

func note(name, fields string) { emit("orrery", "note", `,"name":"`+name+`"`+fields) }

func emit(dest, kind, fields string) {
	line = line[:0]
	for _, part := range [...]string{`{"src":"`, self, `","dest":"`, dest, `","body":{"type":"`, kind, `"`, fields, "}}\n"} {
		line = append(line, part...)
	}
	syscall.Write(1, line)
}
