package kvsrv

import (
	"6.5840/labrpc"
	"6.5840/raft"
	"6.5840/toy"
)

func StartKVServer() *toy.Server { return toy.Start(nil, 1, raft.MakePersister()) }

func MakeClerk(end *labrpc.ClientEnd) toy.Plain { return toy.Plain{End: end} }
