package shardcfg

import (
	"maps"

	tester "6.5840/tester1"
)

type ShardConfig struct {
	Num    int
	Groups map[tester.Tgid][]string
}

func Key2Shard(string) int { return 0 }

func MakeShardConfig() *ShardConfig { return &ShardConfig{0, map[tester.Tgid][]string{}} }

func (c *ShardConfig) Copy() *ShardConfig { return &ShardConfig{c.Num, maps.Clone(c.Groups)} }

func (c *ShardConfig) JoinBalance(groups map[tester.Tgid][]string) {
	c.Num++
	maps.Copy(c.Groups, groups)
}

func (c *ShardConfig) LeaveBalance(gids []tester.Tgid) {
	c.Num++
	delete(c.Groups, gids[0])
}
