// Package kvtest has what solutions use of the lab's `kvtest1`.
package kvtest

import (
	"math/rand"
	"time"

	"lab/kvsrv1/rpc"
)

const ElectionTimeout = time.Second

type IKVClerk interface {
	Put(key, text string, expected rpc.Tversion) rpc.Err
	Get(key string) (text string, version rpc.Tversion, status rpc.Err)
}

func RandValue(length int) (text string) {
	for len(text) < length {
		text += string(rune('a' + rand.Intn(26)))
	}
	return text
}
