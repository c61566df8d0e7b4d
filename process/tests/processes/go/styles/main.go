// A correct broadcast and generator of ids. Its argument selects a habit that public solutions have, or a mistake.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"os"
	"os/signal"
	"sync"
	"time"

	"unmodified/node"
)

var (
	lock sync.Mutex
	seen = map[any]bool{}
)

// The order of a map differs between real processes.
func values(more ...any) []any {
	lock.Lock()
	defer lock.Unlock()
	for _, value := range more {
		seen[value] = true
	}
	all := []any{}
	for value := range seen {
		all = append(all, value)
	}
	return all
}

func gossip() {
	for _, peer := range node.Peers {
		node.Send(peer, node.Body{"type": "gossip", "values": values()})
	}
}

func spin(ticks <-chan time.Time) {
	for {
		select {
		case <-ticks:
			gossip()
		default:
		}
	}
}

func main() {
	ticks := time.Tick(time.Duration(400+rand.Intn(100)) * time.Millisecond)
	go func() {
		if os.Args[1] == "busy" {
			spin(ticks)
		}
		for range ticks {
			gossip()
		}
	}()
	switch os.Args[1] {
	case "daemon":
		_, stop := signal.NotifyContext(context.Background(), os.Interrupt)
		defer stop()
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
		file, err := os.OpenFile("node.log", os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o666)
		if err != nil {
			log.Fatal(err)
		}
		log.SetOutput(file)
		log.Print("the log is open")
	case "read":
		_, err := os.ReadFile(os.Args[2])
		panic(err)
	case "hoard":
		log.Print(len(fmt.Sprint(make([]byte, 200<<20))))
	}
	node.Run(func(message node.Message) node.Body {
		switch message.Body["type"] {
		case "init":
			if os.Args[1] == "mute" {
				select {}
			}
			time.Sleep(300 * time.Millisecond)
		case "broadcast":
			values(message.Body["message"])
		case "gossip":
			values(message.Body["values"].([]any)...)
		case "read":
			return node.Body{"messages": values()}
		case "generate":
			return node.Body{"id": rand.Int63()}
		}
		return node.Body{}
	})
}
