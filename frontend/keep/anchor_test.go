package keep_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"valkey/frontend/keep"
)

var (
	ticket = keep.Ticket([]byte("0123456789abcdef"))
	anchor = keep.Checkpoint{Taken: 256, Flags: keep.Covered | keep.Waits, Anchor: keep.Anchor{
		Point: keep.Point{Tenure: 1, Offset: 300}, Receipts: 2, Output: 3, Ahead: 4, Replay: 5, WaitMs: 6,
	}}
)

// anchored is the wire encoding of a session's ticket (secret) and anchor (committed checkpoint). Every later release
// must be able to read it.
const anchored = "T\x00\x00\x00\x00\x00\x00\x00\x100123456789abcdef" + "W\x00\x00\x00\x00\x00\x00\x00\x05BLPOP" +
	"D\x00\x00\x00\x00\x00\x00\x00\x07oldlate" +
	"C\x00\x00\x00\x00\x00\x00\x00\x11\x00\x00\x00\x00\x00\x00\x01\x00\x60\x01\xac\x02\x02\x03\x04\x05\x06"

func frame(kind keep.Kind, body string) []byte { return keep.AppendFrame(nil, kind, []byte(body)) }

// inPieces decodes stream in pieces of every size, and fails the test unless the predicate holds is true for each
// result.
func inPieces(t *testing.T, stream []byte, holds func(d keep.Decoder, data string, err error) bool) {
	t.Helper()
	for size := range len(stream) {
		if d, data, err := decode(stream, size+1); !holds(d, string(data), err) {
			t.Fatalf("%q in pieces of %d: %q, %+v, %v", stream, size+1, data, d, err)
		}
	}
}

func TestAnAnchorInPiecesOfEverySize(t *testing.T) {
	stream := slices.Concat(frame(keep.KindTicket, string(ticket[:])), frame(keep.KindWaiting, "BLPOP"),
		frame(keep.KindData, "oldlate"))
	if stream = anchor.Append(stream); string(stream) != anchored {
		t.Fatalf("the frames are written as %q", stream)
	}
	want := keep.Recovery{Ticket: ticket, Point: anchor.Point, Receipts: 2, Taken: 256, Output: 3, WaitMs: 6, Waiting: 5}
	inPieces(t, stream, func(d keep.Decoder, data string, err error) bool {
		return err == nil && data == "oldlate" && d.Checkpoint == anchor && d.Anchors == 1 && d.Unanchored == 4 &&
			*keep.RecoveryOf(&d) == want
	})
}

func TestTheLargestAnchorFits(t *testing.T) {
	const n = math.MaxUint64
	largest := keep.Checkpoint{Taken: n, Flags: keep.Covered, Anchor: keep.Anchor{
		Point: keep.Point{Tenure: n, Offset: n}, Receipts: n, Output: n, Ahead: n, Replay: n, WaitMs: n,
	}}
	inPieces(t, largest.Append(nil), func(d keep.Decoder, _ string, err error) bool {
		return err == nil && d.Checkpoint == largest
	})
}

// TestARecoveryChangesOnlyAtACheckpoint truncates the stream at every byte. RecoveryOf must not change before the next
// checkpoint is complete.
func TestARecoveryChangesOnlyAtACheckpoint(t *testing.T) {
	next := keep.Checkpoint{Taken: 300, Flags: keep.Covered, Anchor: keep.Anchor{Receipts: 3}}
	rest := next.Append(slices.Concat(frame(keep.KindTicket, "another ticket.."), frame(keep.KindWaiting, "BZPOPMIN")))
	first, _, _ := decode([]byte(anchored), 1)
	for n := range len(rest) + 1 {
		d, _, err := decode(append([]byte(anchored), rest[:n]...), 3)
		if changed := *keep.RecoveryOf(&d) != *keep.RecoveryOf(&first); err != nil || changed != (n == len(rest)) {
			t.Errorf("%d bytes later: %+v, %v", n, keep.RecoveryOf(&d), err)
		}
	}
}

func TestOutputBehindAnAnchorIsCounted(t *testing.T) {
	more := frame(keep.KindData, "more")
	for _, c := range []struct {
		name       string
		then       []byte
		unanchored uint64
		anchors    uint32
	}{
		{"output", more, 8, 1},
		{"a part of a frame", more[:len(more)-1], 7, 1},
		{"the next anchor", anchor.Append(slices.Clone(more)), 4, 2},
		{"a checkpoint without an anchor", slices.Concat(keep.Checkpoint{}.Append(nil), more), 0, 1},
		{"a replica's stream", append(frame(keep.KindRaw, ""), "raw"...), 0, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			inPieces(t, append([]byte(anchored), c.then...), func(d keep.Decoder, _ string, err error) bool {
				return err == nil && d.Unanchored == c.unanchored && d.Anchors == c.anchors
			})
		})
	}
}

func TestALostSessionStaysOnItsAnchor(t *testing.T) {
	stream := slices.Concat([]byte(anchored), frame(keep.KindLost, ""), []byte(version1), []byte("no frame at all"))
	inPieces(t, stream, func(d keep.Decoder, data string, err error) bool {
		return err == nil && d.Lost && data == "oldlate" && d.Checkpoint == anchor && d.Unanchored == 4
	})
}

func TestMalformedFrames(t *testing.T) {
	const covered, plain = "\x00\x00\x00\x00\x00\x00\x00\x04\x20", "\x00\x00\x00\x00\x00\x00\x00\x04\x00"
	for name, stream := range map[string][]byte{
		"a short ticket":             frame(keep.KindTicket, "0123456789abcde"),
		"a long ticket":              frame(keep.KindTicket, "0123456789abcdefg"),
		"a loss with a body":         frame(keep.KindLost, "x"),
		"a short checkpoint":         frame(keep.KindCheckpoint, plain[1:]),
		"an anchor without its flag": frame(keep.KindCheckpoint, plain+"\x01\x01\x01\x01\x01\x01\x01"),
		"a flag without its anchor":  frame(keep.KindCheckpoint, covered),
		"a short anchor":             frame(keep.KindCheckpoint, covered+"\x01\x01\x01\x01\x01\x01\x80"),
		"a long anchor":              frame(keep.KindCheckpoint, covered+"\x01\x01\x01\x01\x01\x01\x01\x01"),
		"a replay of untaken bytes":  frame(keep.KindCheckpoint, covered+"\x01\x01\x01\x01\x01\x05\x01"),
		"a huge checkpoint":          keep.AppendHeader(nil, keep.KindCheckpoint, 80),
	} {
		t.Run(name, func(t *testing.T) {
			inPieces(t, stream, func(d keep.Decoder, _ string, err error) bool {
				return errors.Is(err, keep.ErrFrame) && !d.HasCheckpoint && !d.Lost
			})
		})
	}
}

func TestAnchorsAllocateNothing(t *testing.T) {
	var d keep.Decoder
	buffer := make([]byte, 0, 128)
	allocations := testing.AllocsPerRun(100, func() {
		if _, err := d.Decode(anchor.Append(keep.AppendFrame(buffer, keep.KindData, ticket[:]))); err != nil {
			t.Fatal(err)
		}
	})
	if allocations > 0 {
		t.Errorf("a reply and its anchor take %v allocations", allocations)
	}
}
