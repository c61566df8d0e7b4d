package rpc

type (
	Err      string
	Tversion uint64
)
