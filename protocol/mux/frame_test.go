package mux_test

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"testing"

	"valkey/protocol/mux"
)

// decode feeds input to a decoder in pieces of size bytes, and returns a description of each frame or data byte.
func decode(input []byte, size int) (seen []string, err error) {
	var d mux.Decoder
	for piece := range slices.Chunk(input, size) {
		for len(piece) > 0 {
			var f *mux.Frame
			switch f, piece, err = d.Next(piece); {
			case err != nil:
				return seen, err
			case f == nil:
			case f.Kind == mux.KindData:
				for _, b := range f.Bytes {
					seen = append(seen, fmt.Sprintf("D %d %c", f.Stream, b))
				}
			case f.Kind == mux.KindOpen:
				seen = append(seen, fmt.Sprintf("O %d %v", f.Stream, f.Origin()))
			default:
				seen = append(seen, fmt.Sprintf("%c %d %d", f.Kind, f.Stream, f.Value))
			}
		}
	}
	return seen, nil
}

// version1 is the encoding of protocol version 1, which every later release must be able to read.
const version1 = "O\x00\x00\x00\x07\x00\x00\x00\x12" +
	"\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\xff\xff\xc0\x00\x02\x01\x1f\x90" +
	"C\x00\x00\x00\x07\x00\x03\x00\x00" + "E\x00\x00\x00\x07\x00\x00\x00\x01" + "X\x00\x00\x00\x07\x00\x00\x00\x00" +
	"D\x00\x00\x00\x08\x00\x00\x00\x02no" + "X\x00\x00\x00\x08\x00\x00\x00\x00" + "R\x00\x00\x00\x09\x00\x00\x00\x00" +
	"A\x00\x00\x00\x07\x00\x00\x00\x00"

func TestFramesInPiecesOfEverySize(t *testing.T) {
	var o mux.Outbox
	s := mux.NewStream(7, nil)
	o.Open(&s, netip.MustParseAddrPort("192.0.2.1:8080"))
	o.Replenish(&s, 0, 256<<10)
	o.End(&s)
	o.Close(&s)
	o.Reject(8, []byte("no"))
	o.Refuse(9)
	o.Abort(&s)
	if got := o.Next(math.MaxInt32); string(got) != version1 {
		t.Fatalf("the frames are written as %q", got)
	}
	want := []string{"O 7 192.0.2.1:8080", "C 7 196608", "E 7 1", "X 7 0", "D 8 n", "D 8 o", "X 8 0", "R 9 0", "A 7 0"}
	for size := range len(version1) {
		if got, err := decode([]byte(version1), size+1); err != nil || !slices.Equal(got, want) {
			t.Errorf("in pieces of %d: %q, %v", size+1, got, err)
		}
	}
}

func TestMalformedFrames(t *testing.T) {
	for _, input := range []string{
		"*1\r\n$4\r\nPING\r\n", "D\x00\x00\x00\x01\x00\x00\x00\x00", "D\x00\x00\x00\x01\xff\xff\xff\xff",
		"O\x00\x00\x00\x01\x00\x00\x00\x13", "E\x00\x00\x00\x01\x00\x00\x00\x02", "X\x00\x00\x00\x01\x00\x00\x00\x01",
	} {
		if _, err := decode([]byte(input), len(input)); !errors.Is(err, mux.ErrFrame) {
			t.Errorf("%q: %v", input, err)
		}
	}
}

func FuzzDecoder(f *testing.F) {
	f.Add([]byte(version1), uint8(3))
	f.Add([]byte(pingFrame+pongFrame+dropFrame), uint8(5))
	f.Add([]byte(migrationFrames), uint8(5))
	f.Fuzz(func(t *testing.T, input []byte, size uint8) {
		whole, wholeErr := decode(input, len(input)+1)
		torn, tornErr := decode(input, int(size)+1)
		if !slices.Equal(whole, torn) || !errors.Is(tornErr, wholeErr) {
			t.Errorf("whole: %q, %v; in pieces: %q, %v", whole, wholeErr, torn, tornErr)
		}
	})
}
