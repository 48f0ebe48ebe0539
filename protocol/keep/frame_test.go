package keep_test

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"valkey/protocol/keep"
)

// decode feeds stream to a decoder in pieces of size bytes.
func decode(stream []byte, size int) (d keep.Decoder, data []byte, err error) {
	for piece := range slices.Chunk(slices.Clone(stream), size) {
		piece, err = d.Decode(piece)
		data = append(data, piece...)
		if err != nil {
			break
		}
	}
	return d, data, err
}

// version1 is the encoding of protocol version 1, which every later release must be able to read.
const version1 = "D\x00\x00\x00\x00\x00\x00\x00\x05+OK\r\n" + "S\x00\x00\x00\x00\x00\x00\x00\x05state" +
	"C\x00\x00\x00\x00\x00\x00\x00\x09\x00\x00\x00\x00\x00\x00\x01\x00\x05"

func TestFramesInPiecesOfEverySize(t *testing.T) {
	point := keep.Progress{Taken: 256, Flags: keep.Idle | keep.LoggedIn}
	stream := keep.AppendFrame(nil, keep.KindData, []byte(keep.OK))
	stream = point.Append(keep.AppendFrame(stream, keep.KindState, []byte("state")))
	if string(stream) != version1 {
		t.Fatalf("the frames are written as %q", stream)
	}
	for size := range len(stream) {
		d, data, err := decode(stream, size+1)
		if err != nil || string(data) != keep.OK || string(d.State.Script()) != "state" || d.Progress != point {
			t.Errorf("in pieces of %d: %q, %+v, %v", size+1, data, d, err)
		}
	}
}

func TestASessionIsIdleOnlyAtItsProgressReport(t *testing.T) {
	for n := 1; n < len(version1); n++ {
		if d, _, _ := decode([]byte(version1+version1[:n]), 7); d.Progress.Flags.Has(keep.Idle) {
			t.Errorf("it is idle %d bytes later", n)
		}
	}
}

func FuzzDecoder(f *testing.F) {
	f.Add([]byte(version1), uint8(3))
	f.Add(keep.AppendHeader([]byte(recoverable+version1+recoverable), keep.KindLost, 0), uint8(4))
	f.Add(append(keep.AppendHeader(nil, keep.KindRaw, 0), "raw"...), uint8(0))
	f.Add(keep.AppendHeader(nil, keep.KindState, keep.CarriedMax+1), uint8(1))
	f.Add(report.Append(frame(keep.KindState, firstDelta)), uint8(2))
	f.Add(frame(keep.KindObstacle, "why"), uint8(2))
	f.Fuzz(func(t *testing.T, stream []byte, size uint8) {
		whole, wantData, wantErr := decode(stream, len(stream)+1)
		d, data, err := decode(stream, int(size)+1)
		if !bytes.Equal(data, wantData) || (err == nil) != (wantErr == nil) || !reflect.DeepEqual(d, whole) {
			t.Errorf("in pieces: %q, %v, %+v; at once: %q, %v, %+v", data, err, d, wantData, wantErr, whole)
		}
	})
}
