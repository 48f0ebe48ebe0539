//go:build !amd64

package rdb

const canFold = false

func fold(*[foldBytes]byte, []byte, *[2]uint64) { panic("BUG: rdb: no carry-less multiplication") }
