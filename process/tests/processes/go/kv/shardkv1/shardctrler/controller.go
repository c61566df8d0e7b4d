package shardctrler

import (
	"6.5840/shardkv1/shardcfg"
)

// A ShardCtrler keeps the configuration in a global variable, and moves nothing.
type ShardCtrler struct{}

var current *shardcfg.ShardConfig

func MakeShardCtrler(any) *ShardCtrler { return nil }

func (*ShardCtrler) InitController()                        {}
func (*ShardCtrler) InitConfig(first *shardcfg.ShardConfig) { current = first }
func (*ShardCtrler) Query() *shardcfg.ShardConfig           { return current }

// ChangeConfigTo has a mistake: it does not let group 1 leave.
func (*ShardCtrler) ChangeConfigTo(next *shardcfg.ShardConfig) {
	if next.Groups[1] != nil {
		current = next
	}
}
