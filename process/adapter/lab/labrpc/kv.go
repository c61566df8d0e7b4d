package labrpc

// The nodes of a key/value lab. `config.groups` lists the groups of servers, from n1 upwards. The last node runs all clients,
// because many solutions number their clerks with a global variable.

import (
	"reflect"
	"strconv"
	"time"
)

const clientNode = "n0"

// A Lab has what differs between the key/value labs and their years. Each file in `entries` makes one.
type Lab struct {
	// Disk is nil in a lab without Raft.
	Disk Disk
	// StartServer returns the objects whose methods can be called.
	StartServer func(peers []*ClientEnd, gid, me, maxRaftState int) []any
	MakeClerk   func(*Client) Clerk
	// The others are nil in a lab that lacks them.
	MakeLock       func(client *Client, name string) Lock
	MakeController func(*Client) Controller
	ShardOf        func(key string) int
}

var (
	lab      *Lab
	services []reflect.Value
)

func isKV() bool { return lab != nil }

// ServeKV runs one node of a key/value lab.
func ServeKV(chosen Lab) {
	lab = &chosen
	now := time.Duration(initialize(lab.Disk).get("now").number)
	time.AfterFunc(milliseconds(config.get("calm_ms").number)-now, func() {
		delays.reached = nil
		close(calm)
	})
	isMade := make(chan bool)
	if self == clientNode {
		role = "clients"
		close(isMade)
		startClients()
		listen(isMade, planOperation)
	} else {
		role = "server"
		go startServer(isMade)
		listen(isMade, planDelays)
	}
}

func startServer(isMade chan bool) {
	for _, it := range members() {
		if it.node != self {
			continue
		}
		for _, service := range lab.StartServer(Ends(nil, it.gid), it.gid, it.me, config.get("max_raft_state").number) {
			receiver := reflect.ValueOf(service)
			if !inside(receiver).IsValid() {
				panic("the server has started without its Raft")
			}
			services = append(services, receiver)
			if raft, ok := service.(Server); ok {
				server = raft
			}
		}
	}
	reseed()
	close(isMade)
}

func serviceName(receiver reflect.Value) string { return inside(receiver).Type().Name() }

// Services converts what a server's constructor returns. The type of that list differs between years.
func Services[T any](list []T) (all []any) {
	for _, service := range list {
		all = append(all, service)
	}
	return all
}

type member struct {
	gid, me int
	node    string
}

// members lists all servers. As in the Raft lab, server 0 is the last node of its group.
func members() (all []member) {
	for _, group := range config.get("groups").items {
		first := len(all) + 1
		size := group.get("servers").number
		for me := 0; me < size; me++ {
			node := first + (me+size-1)%size
			all = append(all, member{group.get("gid").number, me, "n" + strconv.Itoa(node)})
		}
	}
	return all
}

// ServerName is the name of a server in the labs since 2025.
func ServerName(gid, me int) string { return "server-" + strconv.Itoa(gid) + "-" + strconv.Itoa(me) }

// Names lists the servers of a group.
func Names(gid int) (names []string) {
	for me := range Ends(nil, gid) {
		names = append(names, ServerName(gid, me))
	}
	return names
}

// Ends lead from a client to the servers of a group. A server passes nil.
func Ends(client *Client, gid int) (ends []*ClientEnd) {
	for _, it := range members() {
		if it.gid == gid {
			ends = append(ends, &ClientEnd{it.node, client})
		}
	}
	return ends
}

// Applying sees what Raft is about to send on applyCh. A goroutine between Raft and the service would hide deadlocks.
// Only explanations use these notes.
func Applying(message any) {
	v := inside(reflect.ValueOf(message))
	if v.Kind() != reflect.Struct || v.Type().Name() != "ApplyMsg" {
		return
	}
	part := v.FieldByName
	if index, ok := commandIndex(part); ok {
		applied = index
		note("applied", field("index", index)+`,"command":`+string(appendShown(nil, part("Command"), 0)))
	} else if index := part("SnapshotIndex"); isInteger(index) && integer(index) > 0 {
		applied = integer(index)
		note("applied_snapshot", field("index", applied))
	}
}
