package labrpc

// The clients of a key/value lab. Each has its own clerk, lock or controller, and does one operation at a time.
// Only the solution retries.

import (
	"strconv"
	"time"
)

const (
	// backlog is the number of operations that wait for a busy client. It skips further ones.
	backlog = 2
	// The final clients and their values have higher numbers than those of any plan.
	firstFinalClient = 11
	firstFinalValue  = 1000
	finalClients     = 3
	finalPause       = 50 * time.Millisecond
)

// A Client is also the `Clnt` of the labs since 2025.
type Client struct {
	number     int
	operations chan func()
	// call is the number of its last call into the solution.
	call           int
	disconnections int
	isReplaced     bool
	clerk          Clerk
	lock           Lock
	controller     Controller
}

var (
	clients        map[int]*Client
	lastInvocation int
	lastFinalValue = firstFinalValue
	// configured is closed when clerks can be made.
	configured = make(chan bool)
)

func startClients() {
	clients = map[int]*Client{}
	go func() {
		if lab.MakeController != nil {
			clientOf(0).initConfig()
		}
		close(configured)
		<-calm
		// A further client helps if those before it wait for an index that only new entries can fill.
		for i := 0; i < finalClients; i++ {
			go clientOf(firstFinalClient + i).finish()
			time.Sleep(2 * time.Second)
		}
	}()
}

func clientOf(number int) *Client {
	if clients[number] == nil {
		clients[number] = &Client{number: number, operations: make(chan func(), backlog)}
		go clients[number].work()
	}
	return clients[number]
}

func (c *Client) work() {
	// Only a panic ends this function.
	defer func() { notePanic(c.call) }()
	<-configured
	for operation := range c.operations {
		operation()
	}
}

// offer skips an operation that cannot begin before the calm.
func (c *Client) offer(operation func()) {
	if len(c.operations) == backlog {
		return
	}
	c.operations <- func() {
		select {
		case <-calm:
		default:
			operation()
		}
	}
}

func planOperation(kind string, body *value) {
	c := clientOf(body.get("client").number)
	key := body.get("key").text
	length := milliseconds(body.get("ms").number)
	switch kind {
	case "get":
		c.offer(func() { c.ownClerk().get(c, key) })
	case "put":
		c.offer(func() { c.ownClerk().put(c, key, body.get("value").text) })
	case "append":
		c.offer(func() { c.ownClerk().append(c, key, body.get("value").text) })
	case "lock":
		c.offer(func() { c.holdLock(key, length) })
	case "reconfigure":
		c.offer(func() { c.reconfigure(body.get("leaving").number) })
	case "replace":
		c.replace()
	case "disconnect":
		c.disconnect(length)
	}
}

// finish reads and writes all keys again and again, because a new leader need not commit anything without a new entry.
func (c *Client) finish() {
	// Only a panic ends this function.
	defer func() { notePanic(c.call) }()
	keys := config.get("keys").items
	for round := 0; ; round++ {
		if config.get("final_locks").kind == 't' {
			c.holdLock(keys[0].text, 0)
			// A waiting client must have time to find the lock free.
			time.Sleep(10 * finalPause)
			continue
		}
		for _, key := range keys {
			c.ownClerk().get(c, key.text)
		}
		lastFinalValue++
		c.ownClerk().put(c, keys[round%len(keys)].text, "<"+strconv.Itoa(lastFinalValue)+">")
		time.Sleep(pauseAfter((lastFinalValue - firstFinalValue) * (len(keys) + 1)))
	}
}

// pauseAfter slows the final clients down after so many calls. A run with a stuck call lasts long, and without snapshots each
// entry makes all later saves slower.
func pauseAfter(calls int) time.Duration {
	if quick := config.get("quick_final_calls").number; quick > 0 && calls > quick {
		return time.Second
	}
	return finalPause
}

// invoke reports that a call into the solution begins.
func (c *Client) invoke(method, fields string) {
	c.stopIfReplaced()
	lastInvocation++
	c.call = lastInvocation
	note("invoked", field("call", c.call)+field("client", c.number)+textField("method", method)+fields)
}

// complete reports that the call has returned.
func (c *Client) complete(fields string) {
	c.stopIfReplaced()
	note("returned", field("call", c.call)+fields)
}

// Call sends a request to the server with this name. As in the lab, it fails for an unknown one.
func (c *Client) Call(server, method string, args, reply any) bool {
	end := ClientEnd{client: c}
	for _, it := range members() {
		if ServerName(it.gid, it.me) == server {
			end.name = it.node
		}
	}
	return end.Call(method, args, reply)
}

// exchange marks a request with the client's call, so that a story finds the retries.
func (c *Client) exchange(dest, kind, fields string) *value {
	c.stopIfReplaced()
	if dest == "" || c.disconnections > 0 {
		time.Sleep(milliseconds(1 + draw(100)))
		return nil
	}
	// This is the id that the request is about to get.
	request := field("request", lastCall+1)
	response := exchange(dest, kind, fields+field("call", c.call))
	c.stopIfReplaced()
	if response == nil || c.disconnections > 0 {
		note("unanswered", request+textField("to", dest))
		return nil
	}
	return response
}
