// Package node is a library in the style of Maelstrom's: each message gets a goroutine. It knows nothing of Orrery.
package node

import (
	"encoding/json"
	"log"
	"os"
	"sync"
)

// A Body is the content of a message.
type Body map[string]any

// A Message is one line of input or output.
type Message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body Body   `json:"body"`
}

var (
	// ID is the name of this node.
	ID string
	// Peers are the names of the others.
	Peers  []string
	output sync.Mutex
)

// Send writes a message.
func Send(dest string, body Body) {
	output.Lock()
	defer output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(Message{ID, dest, body}); err != nil {
		log.Fatal(err)
	}
}

// Run calls handle for each message, and answers a request with the body that it returns.
func Run(handle func(Message) Body) {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var message Message
		if err := input.Decode(&message); err != nil {
			log.Fatal(err)
		}
		if message.Body["type"] == "init" {
			ID = message.Dest
			for _, id := range message.Body["node_ids"].([]any) {
				if id != ID {
					Peers = append(Peers, id.(string))
				}
			}
		}
		go func() {
			reply := handle(message)
			if id, isRequest := message.Body["msg_id"]; isRequest {
				reply["type"], reply["in_reply_to"] = message.Body["type"].(string)+"_ok", id
				Send(message.Src, reply)
			}
		}()
	}
}
