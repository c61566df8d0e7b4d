// The single key/value server and its lock, since 2025.
package main

import (
	kvsrv "lab/kvsrv1"
	"lab/kvsrv1/lock"
	"lab/labrpc"
)

func main() {
	server := labrpc.ServerName(0, 0)
	labrpc.ServeKV(labrpc.Lab{
		StartServer: func([]*labrpc.ClientEnd, int, int, int) []any {
			return []any{kvsrv.MakeKVServer()}
		},
		MakeClerk: func(client *labrpc.Client) labrpc.Clerk {
			clerk := kvsrv.MakeClerk(client, server)
			return labrpc.Versioned(clerk.Get, clerk.Put)
		},
		MakeLock: func(client *labrpc.Client, name string) labrpc.Lock {
			return lock.MakeLock(kvsrv.MakeClerk(client, server), name)
		},
	})
}
