package hashes_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"valkey/store"
	"valkey/store/hashes"
	"valkey/store/kindtest"
)

// change gives a random field a value, with a deadline or without, or removes it.
func change(ed *store.Edit, want []store.Element, r *rand.Rand) []store.Element {
	name := fmt.Appendf(nil, "field%d", r.IntN(60))
	if r.IntN(3) == 0 {
		name = fmt.Appendf(nil, "%d", r.IntN(20)*999)
	}
	i := slices.IndexFunc(want, func(e store.Element) bool { return bytes.Equal(e.Key, name) })
	was := int64(hashes.Missing)
	if i >= 0 {
		was = deadlineOf(want[i])
	}
	if r.IntN(4) == 0 {
		if hashes.Delete(ed, name) != (i >= 0) {
			panic("BUG: hashes: a field is there or not")
		}
		if i >= 0 {
			want = slices.Delete(want, i, i+1)
		}
		return want
	}
	if i >= 0 && r.IntN(4) == 0 {
		want[i].Num = int64(r.IntN(3)) * 1000
		hashes.Expire(ed, name, deadlineOf(want[i]))
		return want
	}
	e := store.Element{Key: name, Value: bytes.Repeat([]byte{'v'}, r.IntN(12))}
	if r.IntN(3) == 0 {
		e.Value = fmt.Appendf(nil, "%d", int64(r.Uint64())>>r.IntN(64))
	}
	if r.IntN(40) == 0 {
		e.Value = bytes.Repeat(name, r.IntN(60))
	}
	if r.IntN(60) == 0 {
		e.Num = int64(r.IntN(100_000)) + 1
	}
	if got := hashes.Set(ed, name, e.Value, deadlineOf(e)); got != was {
		panic(fmt.Sprintf("BUG: hashes: the field's deadline was %d, want %d", got, was))
	}
	if i >= 0 {
		want[i] = e
		return want
	}
	return append(want, e)
}

func deadlineOf(e store.Element) int64 {
	if e.Num == 0 {
		return hashes.NoDeadline
	}
	return e.Num
}

func TestKind(t *testing.T) {
	kindtest.Run(t, kindtest.Subject{
		Kind: hashes.Kind{}, Change: change, Unordered: true,
		Big: func(i int) store.Element {
			return store.Element{Key: fmt.Appendf(nil, "field:%d", i), Value: fmt.Appendf(nil, "%d", i)}
		},
		Samples: []kindtest.Sample{
			{ // Redis 2.4 zipmap: two fields, with one free byte after the first value
				Payload:  []byte("\x09\x0d\x02\x01a\x01\x011\x00\x01b\x01\x002\xff"),
				Elements: []store.Element{pair("a", "1"), pair("b", "2")},
			},
			{ // Redis 2.6 to 6.2 ziplist
				Payload: []byte("\x0d\x15\x15\x00\x00\x00\x12\x00\x00\x00\x04\x00" +
					"\x00\x01a\x03\xf2\x02\x01b\x03\xf3\xff"),
				Elements: []store.Element{pair("a", "1"), pair("b", "2")},
			},
		},
	})
}

func pair(key, value string) store.Element {
	return store.Element{Key: []byte(key), Value: []byte(value)}
}
