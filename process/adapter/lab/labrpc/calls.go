package labrpc

// Remote calls. The lab's Call waits as long as its handler runs, and returns false after a loss, a partition or a crash.
// A caller cannot see those here. So a server sends keep-alives for its running handlers, and a Call fails when they stop.

import (
	"reflect"
	"slices"
	"strings"
	"time"
)

const (
	keepAlive         = "KeepAlive"
	keepAliveInterval = 100 * time.Millisecond
)

// A ClientEnd leads to one server.
type ClientEnd struct {
	name string
	// client is nil between servers.
	client *Client
}

type openCall struct {
	response chan *value
	timer    *time.Timer
	patience time.Duration
}

// A handler is known by its caller's node, and the id of the request.
type handler struct {
	src string
	id  int
}

var (
	calls    = map[int]openCall{}
	lastCall int
	methods  = map[string]reflect.Value{}
	running  []handler
	// keepAliveTimer is nil while no handler runs.
	keepAliveTimer *time.Timer
)

// Call sends a request and waits for its response. As in the lab, it returns false after a random time if none will come.
func (end *ClientEnd) Call(method string, args any, reply any) bool {
	dot := strings.LastIndexByte(method, '.')
	kind := method[dot+1:]
	noticeCandidacy(kind, reflect.ValueOf(args))
	fields := encode(reflect.ValueOf(args))
	if service := method[:max(dot, 0)]; isKV() && service != "Raft" {
		fields += textField("service", service)
	}
	var response *value
	if end.client != nil {
		response = end.client.exchange(end.name, kind, fields)
	} else {
		response = exchange(end.name, kind, fields)
	}
	if response != nil {
		decode(response, reflect.ValueOf(reply))
	}
	return response != nil
}

// exchange returns the response to a request, or nil.
func exchange(dest, kind, fields string) *value {
	lastCall++
	id := lastCall
	send(dest, kind, fields+field("msg_id", id))
	call := openCall{response: make(chan *value, 1), patience: drawPatience()}
	call.timer = time.AfterFunc(call.patience, func() { answer(id, nil) })
	calls[id] = call
	defer call.timer.Stop()
	return <-call.response
}

func hasKeepAlives() bool { return config.get("keep_alive").kind == 't' }

// drawPatience returns the length of the silence after which a Call fails.
func drawPatience() time.Duration {
	patience := milliseconds(100 + draw(100))
	if draw(2) == 0 {
		patience += milliseconds(draw(1 + config.get("longest_call_ms").number))
	}
	if hasKeepAlives() {
		patience += keepAliveInterval
	}
	return patience
}

func answer(id int, body *value) {
	if call, ok := calls[id]; ok {
		delete(calls, id)
		call.response <- body
	}
}

func keepWaiting(body *value) {
	for _, id := range body.get("requests").items {
		if call, ok := calls[id.number]; ok {
			call.timer.Reset(call.patience)
		}
	}
}

// scheduleKeepAlives runs at the end of an event, so a handler that returns at once costs no timer.
func scheduleKeepAlives() {
	if len(running) > 0 && keepAliveTimer == nil && hasKeepAlives() {
		keepAliveTimer = time.AfterFunc(keepAliveInterval, sendKeepAlives)
	} else if len(running) == 0 && keepAliveTimer != nil {
		keepAliveTimer.Stop()
		keepAliveTimer = nil
	}
}

// sendKeepAlives sends one message to each node that waits.
func sendKeepAlives() {
	keepAliveTimer = nil
	requests := map[string][]byte{}
	for _, it := range running {
		requests[it.src] = appendNumber(requests[it.src], ",", it.id)
	}
	for src, ids := range requests {
		emit(src, keepAlive, `,"requests":`+string(enclose(ids, 0, '[', ']')))
	}
}

func send(dest, kind, fields string) {
	save()
	emit(dest, kind, fields)
}

func handle(src, kind string, body *value) {
	method := methodOf(body.get("service").text, kind)
	args := reflect.New(method.Type().In(0)).Elem()
	reply := reflect.New(method.Type().In(1).Elem())
	decode(body, args)
	term, isVote := termOfVote(kind, args)
	if !isVote && body.get("Term").number == candidacy {
		candidacy = -1
	}
	this := handler{src, body.get("msg_id").number}
	running = append(running, this)
	hasReturned := false
	defer func() {
		if !hasReturned {
			notePanic(body.get("call").number)
		}
	}()
	method.Call([]reflect.Value{args, reply})
	hasReturned = true
	running = slices.DeleteFunc(running, func(it handler) bool { return it == this })
	send(src, kind+"Reply", encode(reply)+field("in_reply_to", this.id))
	if isVote && !isKV() && isGranted(reply.Elem()) {
		noteVote(src, kind, term, args)
	}
}

// notePanic names the client's call on which the panicking goroutine has worked. Requests between servers have none.
func notePanic(call int) {
	if call > 0 && config.get("cites_panics").kind == 't' {
		note("panicked", field("call", call))
	}
}

// methodOf finds a handler. A request that names no service is for Raft.
func methodOf(service, kind string) reflect.Value {
	method, ok := methods[service+kind]
	if ok {
		return method
	}
	if service == "" && server != nil {
		method = reflect.ValueOf(server).MethodByName(kind)
	}
	for _, receiver := range services {
		if serviceName(receiver) == service {
			method = receiver.MethodByName(kind)
		}
	}
	if !method.IsValid() || method.Type().NumIn() != 2 || method.Type().In(1).Kind() != reflect.Pointer {
		if service == "" {
			service = "Raft"
		}
		panic("a Call names " + service + "." + kind + ", which is no exported method with arguments and a pointer to a reply")
	}
	methods[service+kind] = method
	return method
}
