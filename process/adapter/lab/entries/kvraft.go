// The replicated key/value lab until 2024.
package main

import (
	"reflect"

	kvraft "lab/kvraft"
	"lab/labrpc"
	"lab/raft"
)

func main() {
	disk := raft.MakePersister()
	labrpc.ServeKV(labrpc.Lab{
		Disk: disk,
		StartServer: func(peers []*labrpc.ClientEnd, _, me, maxRaftState int) []any {
			server := kvraft.StartKVServer(peers, me, disk, maxRaftState)
			return []any{server, raftIn(reflect.ValueOf(server))}
		},
		MakeClerk: func(client *labrpc.Client) labrpc.Clerk {
			clerk := kvraft.MakeClerk(labrpc.Ends(client, 0))
			return labrpc.Plain{
				Get: clerk.Get,
				Put: func(key, text string) { clerk.Put(key, text) },
				Append: func(key, text string) *string {
					clerk.Append(key, text)
					return nil
				},
			}
		},
	})
}

// raftIn finds the server's Raft. The lab's tester reads it from a private field too.
func raftIn(server reflect.Value) *raft.Raft {
	for _, field := range reflect.VisibleFields(server.Elem().Type()) {
		if field.Type == reflect.TypeOf(&raft.Raft{}) {
			return (*raft.Raft)(server.Elem().FieldByIndex(field.Index).UnsafePointer())
		}
	}
	return nil
}
