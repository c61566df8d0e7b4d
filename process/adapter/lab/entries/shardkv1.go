// The sharded lab since 2025. Group 0 is the single server that stores the configurations.
package main

import (
	kvsrv "lab/kvsrv1"
	"lab/labrpc"
	shardkv "lab/shardkv1"
	"lab/shardkv1/shardcfg"
	"lab/shardkv1/shardctrler"
	"lab/shardkv1/shardgrp"
	tester "lab/tester1"
)

func main() {
	disk := tester.MakePersister()
	labrpc.ServeKV(labrpc.Lab{
		Disk: disk,
		StartServer: func(peers []*labrpc.ClientEnd, gid, me, maxRaftState int) []any {
			if gid == tester.GRP0 {
				return []any{kvsrv.MakeKVServer()}
			}
			tester.MaxRaftState = maxRaftState
			return labrpc.Services(shardgrp.StartServerShardGrp(peers, tester.Tgid(gid), me, disk, maxRaftState))
		},
		MakeClerk: func(client *labrpc.Client) labrpc.Clerk {
			clerk := shardkv.MakeClerk(client, shardctrler.MakeShardCtrler(client))
			return labrpc.Versioned(clerk.Get, clerk.Put)
		},
		MakeController: func(client *labrpc.Client) labrpc.Controller {
			return &controller{solution: shardctrler.MakeShardCtrler(client)}
		},
		ShardOf: func(key string) int { return int(shardcfg.Key2Shard(key)) },
	})
}

type controller struct {
	solution *shardctrler.ShardCtrler
	queried  *shardcfg.ShardConfig
}

func group(gid int) map[tester.Tgid][]string {
	return map[tester.Tgid][]string{tester.Tgid(gid): labrpc.Names(gid)}
}

func (c *controller) InitConfig() {
	first := shardcfg.MakeShardConfig()
	first.JoinBalance(group(1))
	c.solution.InitConfig(first)
}

func (c *controller) InitController() { c.solution.InitController() }

func (c *controller) Query() (number int, groups []int) {
	current := c.solution.Query()
	if current == nil || len(current.Groups) == 0 {
		panic("Query returns no configuration, although InitConfig has returned")
	}
	c.queried = current.Copy()
	for gid := range current.Groups {
		groups = append(groups, int(gid))
	}
	return int(current.Num), groups
}

func (c *controller) Join(gid int) {
	c.queried.JoinBalance(group(gid))
	c.solution.ChangeConfigTo(c.queried)
}

func (c *controller) Leave(gid int) {
	c.queried.LeaveBalance([]tester.Tgid{tester.Tgid(gid)})
	c.solution.ChangeConfigTo(c.queried)
}
