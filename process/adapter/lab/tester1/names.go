package tester

// What the key/value labs use of their tester.

import "lab/labrpc"

type (
	Tgid       int
	Clnt       = labrpc.Client
	IService   interface{ Kill() }
	TesterClnt struct{}
)

const GRP0 = 0

var (
	MaxRaftState        int
	UseRaftStateMachine bool
)

func ServerName(gid Tgid, me int) string { return labrpc.ServerName(int(gid), me) }
