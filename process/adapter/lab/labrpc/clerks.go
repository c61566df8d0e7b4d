package labrpc

// Calls the clerks and locks of all years, and reports their results.

import "time"

// A Clerk is Plain or Versioned.
type Clerk interface {
	get(c *Client, key string)
	put(c *Client, key, text string)
	append(c *Client, key, text string)
}

// A Lock is the solution's lock.
type Lock interface {
	Acquire()
	Release()
}

func (c *Client) ownClerk() Clerk {
	if c.clerk == nil {
		c.invoke("MakeClerk", "")
		c.clerk = lab.MakeClerk(c)
		c.complete("")
	}
	return c.clerk
}

func (c *Client) holdLock(name string, length time.Duration) {
	c.invoke("Acquire", keyFields(name))
	if c.lock == nil {
		c.lock = lab.MakeLock(c, name)
	}
	c.lock.Acquire()
	c.complete("")
	time.Sleep(length)
	c.invoke("Release", keyFields(name))
	c.lock.Release()
	c.complete("")
}

func keyFields(key string) string {
	if lab.ShardOf != nil {
		return textField("key", key) + field("shard", lab.ShardOf(key))
	}
	return textField("key", key)
}

// Plain is a clerk until 2024.
type Plain struct {
	Get func(key string) string
	Put func(key, text string)
	// Append returns the old value in kvsrv, and nil in kvraft.
	Append func(key, text string) *string
}

func (clerk Plain) get(c *Client, key string) {
	c.invoke("Get", keyFields(key))
	c.complete(textField("value", clerk.Get(key)))
}

func (clerk Plain) put(c *Client, key, text string) {
	c.invoke("Put", keyFields(key)+textField("value", text))
	clerk.Put(key, text)
	c.complete("")
}

func (clerk Plain) append(c *Client, key, text string) {
	c.invoke("Append", keyFields(key)+textField("value", text))
	if old := clerk.Append(key, text); old != nil {
		c.complete(textField("value", *old))
	} else {
		c.complete("")
	}
}

type versioned[V ~uint64, E ~string] struct {
	read  func(key string) (string, V, E)
	write func(key, text string, version V) E
	// seen has the last version that it knows of each key.
	seen map[string]V
}

// Versioned makes a clerk since 2025 from its Get and Put.
func Versioned[V ~uint64, E ~string](get func(string) (string, V, E), put func(string, string, V) E) Clerk {
	return versioned[V, E]{get, put, map[string]V{}}
}

func (clerk versioned[V, E]) get(c *Client, key string) {
	c.invoke("Get", keyFields(key))
	text, version, status := clerk.read(key)
	clerk.seen[key] = version
	c.complete(textField("value", text) + field("version", int(version)) + textField("status", string(status)))
}

// put uses the last known version, which may be stale.
func (clerk versioned[V, E]) put(c *Client, key, text string) {
	c.invoke("Put", keyFields(key)+textField("value", text)+field("version", int(clerk.seen[key])))
	status := clerk.write(key, text, clerk.seen[key])
	if status == "OK" {
		clerk.seen[key]++
	}
	c.complete(textField("status", string(status)))
}

// append adds a version to the key, because these labs have no Append.
func (clerk versioned[V, E]) append(c *Client, key, text string) {
	clerk.get(c, key)
	clerk.put(c, key, text)
}
