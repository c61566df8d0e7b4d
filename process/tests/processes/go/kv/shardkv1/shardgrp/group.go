package shardgrp

import kvraft "6.5840/kvraft1"

var StartServerShardGrp = kvraft.StartKVServer
