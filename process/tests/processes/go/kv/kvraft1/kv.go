package kvraft

import (
	"6.5840/labrpc"
	tester "6.5840/tester1"
	"6.5840/toy"
)

func StartKVServer(peers []*labrpc.ClientEnd, _ tester.Tgid, me int, disk *tester.Persister, _ int) []any {
	server := toy.Start(peers, me, disk)
	return []any{server, server.Raft}
}

func MakeClerk(client *tester.Clnt, servers []string) toy.Clerk {
	return toy.ClerkOf(client, servers[1])
}
