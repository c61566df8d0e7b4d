package raftkv

import (
	"6.5840/labrpc"
	"6.5840/raft"
	"6.5840/toy"
)

func StartKVServer(peers []*labrpc.ClientEnd, me int, disk *raft.Persister, _ int) *toy.Server {
	return toy.Start(peers, me, disk)
}

func MakeClerk(ends []*labrpc.ClientEnd) toy.Plain { return toy.Plain{End: ends[1]} }
