package kvsrv

import (
	tester "6.5840/tester1"
	"6.5840/toy"
)

func MakeKVServer() *toy.Server { return toy.Start(nil, 1, tester.MakePersister()) }

func MakeClerk(client *tester.Clnt, server string) toy.Clerk { return toy.ClerkOf(client, server) }
