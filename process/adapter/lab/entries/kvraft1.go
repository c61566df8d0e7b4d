// The replicated key/value lab since 2025.
package main

import (
	kvraft "lab/kvraft1"
	"lab/labrpc"
	tester "lab/tester1"
)

func main() {
	disk := tester.MakePersister()
	labrpc.ServeKV(labrpc.Lab{
		Disk: disk,
		StartServer: func(peers []*labrpc.ClientEnd, _, me, maxRaftState int) []any {
			tester.MaxRaftState = maxRaftState
			return labrpc.Services(kvraft.StartKVServer(peers, tester.GRP0, me, disk, maxRaftState))
		},
		MakeClerk: func(client *labrpc.Client) labrpc.Clerk {
			clerk := kvraft.MakeClerk(client, labrpc.Names(tester.GRP0))
			return labrpc.Versioned(clerk.Get, clerk.Put)
		},
	})
}
