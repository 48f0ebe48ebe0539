package ptable

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"

	"valkey/store/block"
)

const benchElements = 1_000_000

// benchName formats the name of element i into room, with a length of n bytes.
func benchName(room []byte, i, n int) []byte {
	room = append(room[:0], "member:0000000000000000000000"[:n]...)
	for at := n - 1; i > 0; i /= 10 {
		room[at] = byte('0' + i%10)
		at--
	}
	return room
}

func BenchmarkTable(b *testing.B) {
	for _, c := range []struct{ key, value int }{{17, 0}, {15, 8}, {20, 64}} {
		b.Run(fmt.Sprintf("%d+%d", c.key, c.value), func(b *testing.B) {
			shape := block.Keys
			if c.value > 0 {
				shape = block.Pairs
			}
			a := newArena(b)
			tab := At(a, &testKey, New(a, shape))
			room, value := make([]byte, 32), make([]byte, c.value)
			put := func(i int) {
				name := benchName(room, i, c.key)
				tab.Put(tab.Hash(name), name, value, block.NoDeadline)
			}
			for i := range benchElements {
				put(i)
			}
			used, resident := float64(a.Used())/benchElements, float64(a.Resident())/benchElements
			i := 0
			next := func() int {
				i = (i + 7919) % benchElements
				return i
			}
			b.Run("find", func(b *testing.B) {
				for b.Loop() {
					name := benchName(room, next(), c.key)
					if _, ok := tab.Find(tab.Hash(name), name); !ok {
						b.Fatal("not found")
					}
				}
				b.ReportMetric(used, "B-used/element")
				b.ReportMetric(resident, "B-resident/element")
			})
			b.Run("put and delete", func(b *testing.B) {
				n := benchElements
				for b.Loop() {
					put(n)
					name := benchName(room, n, c.key)
					tab.Delete(tab.Hash(name), name)
					n++
				}
			})
			b.Run("random", func(b *testing.B) {
				rng := rand.New(rand.NewPCG(1, 1))
				for b.Loop() {
					it := tab.Random(rng.Uint64())
					binary.LittleEndian.PutUint64(room, uint64(it.Key()[0]))
				}
			})
		})
	}
}
