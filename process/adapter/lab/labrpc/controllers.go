package labrpc

// Calls the controller of the sharded lab since 2025. Groups 1 and 2 join and leave.

import "time"

// takeoverDelay lets the last requests of a replaced controller arrive before its successor starts.
const takeoverDelay = 100 * time.Millisecond

// A Controller wraps the solution's ShardCtrler.
type Controller interface {
	// InitConfig gives all shards to group 1.
	InitConfig()
	InitController()
	// Query returns the number of the current configuration, and its groups.
	Query() (int, []int)
	// Join and Leave change the configuration of the last Query.
	Join(gid int)
	Leave(gid int)
}

func (c *Client) initConfig() {
	c.invoke("InitConfig", "")
	c.controller = lab.MakeController(c)
	c.controller.InitConfig()
	c.complete("")
}

func (c *Client) initController() {
	c.invoke("InitController", "")
	c.controller = lab.MakeController(c)
	c.controller.InitController()
	c.complete("")
}

func (c *Client) query() (int, []int) {
	c.invoke("Query", "")
	number, groups := c.controller.Query()
	c.complete(field("configuration", number))
	return number, groups
}

// reconfigure lets the absent group join. If both are present, the given one leaves.
func (c *Client) reconfigure(leaving int) {
	// As in the lab's tests, a controller with rivals is new for each change.
	if c.controller == nil || config.get("rival_controllers").kind == 't' {
		c.initController()
	}
	number, groups := c.query()
	next := field("configuration", number+1)
	if len(groups) == 1 {
		absent := 3 - groups[0]
		c.invoke("ChangeConfigTo", next+field("joining", absent))
		c.controller.Join(absent)
	} else {
		c.invoke("ChangeConfigTo", next+field("leaving", leaving))
		c.controller.Leave(leaving)
	}
	c.complete("")
	c.query()
}

// replace stops a controller for ever, and starts a successor with its number.
func (c *Client) replace() {
	<-configured
	if c.isReplaced {
		return
	}
	c.isReplaced = true
	note("replaced", field("client", c.number))
	delete(clients, c.number)
	successor := clientOf(c.number)
	successor.operations <- func() {
		time.Sleep(takeoverDelay)
		successor.initController()
	}
}

func (c *Client) stopIfReplaced() {
	if c.isReplaced {
		select {}
	}
}

func (c *Client) disconnect(length time.Duration) {
	note("disconnected", field("client", c.number)+field("ms", int(length.Milliseconds())))
	c.disconnections++
	suspend(length)
	c.disconnections--
}
