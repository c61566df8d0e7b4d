// Flood is a broadcast that sends each value once, so a partition loses values.
package main

import (
	"log"
	"sync"

	"unmodified/node"
)

func main() {
	var lock sync.Mutex
	values := []any{}
	node.Run(func(message node.Message) node.Body {
		lock.Lock()
		defer lock.Unlock()
		switch value := message.Body["message"]; message.Body["type"] {
		case "broadcast":
			for _, peer := range node.Peers {
				node.Send(peer, node.Body{"type": "share", "message": value})
			}
			fallthrough
		case "share":
			values = append(values, value)
			log.Printf("I have %d values", len(values))
		case "read":
			return node.Body{"messages": values}
		}
		return node.Body{}
	})
}
