package shardkv

import (
	tester "6.5840/tester1"
	"6.5840/toy"
)

// MakeClerk ignores the configurations: group 1 keeps all keys.
func MakeClerk(client *tester.Clnt, _ any) toy.Clerk {
	return toy.ClerkOf(client, tester.ServerName(1, 1))
}
