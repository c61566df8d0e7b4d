package toy

import (
	"6.5840/kvsrv1/rpc"
	"6.5840/labrpc"
	tester "6.5840/tester1"
)

// A Clerk is the Call of its only server.
type Clerk func(method string, args, reply any) bool

func ClerkOf(client *tester.Clnt, server string) Clerk {
	return func(method string, args, reply any) bool { return client.Call(server, method, args, reply) }
}

func (call Clerk) do(key string, action any) (reply Cell, isRetry bool) {
	for !call("Server.Do", Request{key, action}, &reply) {
		if key == "gives-up" {
			return Cell{Err: "ErrWrongLeader"}, false
		}
		isRetry = true
	}
	return reply, isRetry
}

func (call Clerk) Get(key string) (string, rpc.Tversion, rpc.Err) {
	reply, _ := call.do(key, Read{})
	return reply.Text, reply.Version, reply.Err
}

func (call Clerk) Put(key, text string, version rpc.Tversion) rpc.Err {
	reply, isRetry := call.do(key, Write{text, version})
	if isRetry && key != "denies" {
		return "ErrMaybe"
	}
	return reply.Err
}

// A Plain clerk has the interface until 2024.
type Plain struct{ End *labrpc.ClientEnd }

func (p Plain) do(key string, action any) string {
	reply, _ := Clerk(p.End.Call).do(key, action)
	return reply.Text
}

func (p Plain) Get(key string) string          { return p.do(key, Read{}) }
func (p Plain) Put(key, text string)           { p.do(key, Overwrite{text}) }
func (p Plain) Append(key, text string) string { return p.do(key, Extend{text}) }
