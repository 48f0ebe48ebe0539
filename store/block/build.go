package block

import (
	"valkey/internal/invariant"
	"valkey/store/packed"
	"valkey/store/siphash"
)

// FromRun returns a block of count elements, written to room, that has the keys of a run, each followed by its value
// if the shape has values. The run is that of a plain listpack (packed.Plain) within KeyInlineMax and ValueInlineMax.
func FromRun(room []byte, shape Shape, hash *siphash.Key, run []byte, count int) []byte {
	k := Block{shape: shape, count: count, head: headBytes}
	b := append(room[:0], make([]byte, k.body())...)
	var digits [packed.IntTextMax]byte
	for i := range count {
		for place := 1; place < k.places(); place++ {
			e, size := packed.First(run)
			text := e.Bytes(&digits)
			if place == 1 {
				b[headBytes+i] = TagOf(hash.Sum64(text))
			}
			b[headBytes+place*count+i] = byte(len(text))
			b, run = append(b, text...), run[size:]
		}
	}
	invariant.Check(headOf(count, len(b)-k.body()) == headBytes, "block: a run that needs the wide head")
	writeHead(b, count, len(b)-k.body(), false)
	return b
}
