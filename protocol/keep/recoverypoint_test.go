package keep_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"valkey/protocol/keep"
)

var (
	token  = keep.RecoveryToken([]byte("0123456789abcdef"))
	report = keep.Progress{Taken: 256, Flags: keep.CrashProtected | keep.Waits, RecoveryPoint: keep.RecoveryPoint{
		Point: keep.Point{PrimaryTerm: 1, Offset: 300}, Receipts: 2, Output: 3, Ahead: 4, Replay: 5, WaitMs: 6,
	}}
)

// recoverable is the wire encoding of a session's recovery token and recovery point. Every later release must be able
// to read it.
const recoverable = "T\x00\x00\x00\x00\x00\x00\x00\x100123456789abcdef" + "W\x00\x00\x00\x00\x00\x00\x00\x05BLPOP" +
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

func TestARecoveryPointInPiecesOfEverySize(t *testing.T) {
	stream := slices.Concat(frame(keep.KindRecoveryToken, string(token[:])), frame(keep.KindWaiting, "BLPOP"),
		frame(keep.KindData, "oldlate"))
	if stream = report.Append(stream); string(stream) != recoverable {
		t.Fatalf("the frames are written as %q", stream)
	}
	want := keep.Recovery{Token: token, Point: report.Point, Receipts: 2, Taken: 256, Output: 3, WaitMs: 6, Waiting: 5}
	inPieces(t, stream, func(d keep.Decoder, data string, err error) bool {
		return err == nil && data == "oldlate" && d.Progress == report && d.RecoveryPoints == 1 && d.Provisional == 4 &&
			*keep.RecoveryOf(&d) == want
	})
}

func TestTheLargestRecoveryPointFits(t *testing.T) {
	const n = math.MaxUint64
	largest := keep.Progress{Taken: n, Flags: keep.CrashProtected, RecoveryPoint: keep.RecoveryPoint{
		Point: keep.Point{PrimaryTerm: n, Offset: n}, Receipts: n, Output: n, Ahead: n, Replay: n, WaitMs: n,
	}}
	inPieces(t, largest.Append(nil), func(d keep.Decoder, _ string, err error) bool {
		return err == nil && d.Progress == largest
	})
}

// TestARecoveryChangesOnlyAtAProgressReport truncates the stream at every byte. RecoveryOf must not change before the
// next progress report is complete.
func TestARecoveryChangesOnlyAtAProgressReport(t *testing.T) {
	next := keep.Progress{Taken: 300, Flags: keep.CrashProtected, RecoveryPoint: keep.RecoveryPoint{Receipts: 3}}
	newToken := frame(keep.KindRecoveryToken, "another token...")
	rest := next.Append(slices.Concat(newToken, frame(keep.KindWaiting, "BZPOPMIN")))
	first, _, _ := decode([]byte(recoverable), 1)
	for n := range len(rest) + 1 {
		d, _, err := decode(append([]byte(recoverable), rest[:n]...), 3)
		if changed := *keep.RecoveryOf(&d) != *keep.RecoveryOf(&first); err != nil || changed != (n == len(rest)) {
			t.Errorf("%d bytes later: %+v, %v", n, keep.RecoveryOf(&d), err)
		}
	}
}

func TestOutputBehindARecoveryPointIsCounted(t *testing.T) {
	more := frame(keep.KindData, "more")
	for _, c := range []struct {
		name           string
		then           []byte
		provisional    uint64
		recoveryPoints uint32
	}{
		{"output", more, 8, 1},
		{"a part of a frame", more[:len(more)-1], 7, 1},
		{"the next recovery point", report.Append(slices.Clone(more)), 4, 2},
		{"a progress report without a recovery point", slices.Concat(keep.Progress{}.Append(nil), more), 0, 1},
		{"a replica's stream", append(frame(keep.KindRaw, ""), "raw"...), 0, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			inPieces(t, append([]byte(recoverable), c.then...), func(d keep.Decoder, _ string, err error) bool {
				return err == nil && d.Provisional == c.provisional && d.RecoveryPoints == c.recoveryPoints
			})
		})
	}
}

func TestALostSessionStaysOnItsRecoveryPoint(t *testing.T) {
	stream := slices.Concat([]byte(recoverable), frame(keep.KindLost, ""), []byte(version1), []byte("no frame at all"))
	inPieces(t, stream, func(d keep.Decoder, data string, err error) bool {
		return err == nil && d.Lost && data == "oldlate" && d.Progress == report && d.Provisional == 4
	})
}

func TestMalformedFrames(t *testing.T) {
	const protected, plain = "\x00\x00\x00\x00\x00\x00\x00\x04\x20", "\x00\x00\x00\x00\x00\x00\x00\x04\x00"
	for name, stream := range map[string][]byte{
		"a short token":                     frame(keep.KindRecoveryToken, "0123456789abcde"),
		"a long token":                      frame(keep.KindRecoveryToken, "0123456789abcdefg"),
		"a long obstacle":                   keep.AppendHeader(nil, keep.KindObstacle, 1<<10+1),
		"a delta without its beginning":     report.Append(frame(keep.KindState, secondDelta)),
		"a loss with a body":                frame(keep.KindLost, "x"),
		"a short progress report":           frame(keep.KindProgress, plain[1:]),
		"a recovery point without its flag": frame(keep.KindProgress, plain+"\x01\x01\x01\x01\x01\x01\x01"),
		"a flag without its recovery point": frame(keep.KindProgress, protected),
		"a short recovery point":            frame(keep.KindProgress, protected+"\x01\x01\x01\x01\x01\x01\x80"),
		"a long recovery point":             frame(keep.KindProgress, protected+"\x01\x01\x01\x01\x01\x01\x01\x01"),
		"a replay of untaken bytes":         frame(keep.KindProgress, protected+"\x01\x01\x01\x01\x01\x05\x01"),
		"a huge progress report":            keep.AppendHeader(nil, keep.KindProgress, 80),
	} {
		t.Run(name, func(t *testing.T) {
			inPieces(t, stream, func(d keep.Decoder, _ string, err error) bool {
				return errors.Is(err, keep.ErrFrame) && !d.HasProgress && !d.Lost
			})
		})
	}
}

func TestRecoveryPointsAllocateNothing(t *testing.T) {
	var d keep.Decoder
	buffer := make([]byte, 0, 128)
	allocations := testing.AllocsPerRun(100, func() {
		if _, err := d.Decode(report.Append(keep.AppendFrame(buffer, keep.KindData, token[:]))); err != nil {
			t.Fatal(err)
		}
	})
	if allocations > 0 {
		t.Errorf("a reply and its recovery point take %v allocations", allocations)
	}
}
