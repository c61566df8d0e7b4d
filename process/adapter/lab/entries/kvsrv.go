// The single key/value server of 2024.
package main

import (
	kvsrv "lab/kvsrv"
	"lab/labrpc"
)

func main() {
	labrpc.ServeKV(labrpc.Lab{
		StartServer: func([]*labrpc.ClientEnd, int, int, int) []any {
			return []any{kvsrv.StartKVServer()}
		},
		MakeClerk: func(client *labrpc.Client) labrpc.Clerk {
			clerk := kvsrv.MakeClerk(labrpc.Ends(client, 0)[0])
			return labrpc.Plain{
				Get: clerk.Get,
				Put: func(key, text string) { clerk.Put(key, text) },
				Append: func(key, text string) *string {
					old := clerk.Append(key, text)
					return &old
				},
			}
		},
	})
}
