package follow

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"valkey/archive/object"
	"valkey/frontend/resp"
	"valkey/server/repl"
)

// recorder is a segmentSink that sorts what it gets by the second.
type recorder struct {
	segments []object.Segment
	seconds  map[int64]string
	open     []byte
	offsets  []int64
	notes    []string
}

func (r *recorder) wantsEverySecond() bool { return false }

func (r *recorder) noteUnknown(name string, offset int64) {
	r.notes = append(r.notes, fmt.Sprint(name, "@", offset))
}

func (r *recorder) noteRepeated(second, _ int64) { r.notes = append(r.notes, fmt.Sprint(second)) }

func (r *recorder) begin() error {
	r.open, r.offsets = nil, nil
	return nil
}

func (r *recorder) add(offset int64, b []byte) error {
	r.open = append(r.open, b...)
	for i := range b {
		r.offsets = append(r.offsets, offset+int64(i))
	}
	return nil
}

func (r *recorder) finish(s object.Segment) error {
	r.segments = append(r.segments, s)
	if n, _ := slices.BinarySearch(r.offsets, s.End); n > 0 {
		r.seconds[s.Second] += string(r.open[:n])
	}
	return nil
}

func wire(commands ...string) (text string) {
	for _, c := range commands {
		text += string(resp.AppendCommand(nil, strings.SplitN(c, " ", 3)...))
	}
	return text
}

func stamp(second int64) string {
	return wire("REPLCONF GETACK " + repl.Stamp{Second: second}.String())
}

var names = Commands{Known: map[string]bool{"del": true, "wipe": true}, Flushes: []string{"wipe"}}

func record(stream string) (*recorder, error) {
	r := &recorder{seconds: map[int64]string{}}
	return r, cutStream(strings.NewReader(stream), object.Segment{}, names, r)
}

func TestBrokenLinksLoseAndRepeatNothing(t *testing.T) {
	for seed := range uint64(50) {
		random, second := rand.New(rand.NewPCG(seed, 0)), int64(1000)
		stream, want, borders := stamp(second), map[int64]string{}, []int64{0}
		for i := range 100 {
			borders = append(borders, int64(len(stream)))
			write := wire(fmt.Sprint("SET k ", i, stamp(7)))
			switch random.IntN(4) {
			case 0:
				second += random.Int64N(4)
				stream += stamp(second)
			case 1:
				stream += wire([]string{"PING", "publish news x", "SPUBLISH news x", "REPLCONF GETACK *"}[i%4])
			case 2:
				stream += write
				want[second] += write
			case 3:
				stream += wire("MULTI") + write + wire("PUBLISH news x", "SELECT 1", "exec")
				want[second] += wire("MULTI") + write + wire("SELECT 1", "exec")
			}
		}
		r := &recorder{seconds: map[int64]string{}, segments: []object.Segment{{}}}
		for last := r.segments[0]; last.End < int64(len(stream)); last = r.segments[len(r.segments)-1] {
			link := iotest.HalfReader(io.LimitReader(strings.NewReader(stream[last.End:]), random.Int64N(600)))
			if err := cutStream(link, last, names, r); !errors.Is(err, io.EOF) {
				t.Fatalf("seed %d: %v", seed, err)
			}
		}
		for i, s := range r.segments[1:] {
			if s.Start != r.segments[i].End || !slices.Contains(borders, s.Start) {
				t.Fatalf("seed %d: %+v follows %+v", seed, s, r.segments[i])
			}
		}
		if !maps.Equal(r.seconds, want) {
			t.Fatalf("seed %d: got %v, want %v", seed, r.seconds, want)
		}
	}
}

func TestIdleSecondsShareASegment(t *testing.T) {
	var stream strings.Builder
	for second := range int64(3*object.IdleSeconds + 1) {
		stream.WriteString(stamp(1000 + second))
	}
	if r, _ := record(stream.String()); len(r.segments) != 4 {
		t.Errorf("the segments are %+v", r.segments)
	}
}

func TestFlushIsMarkedAtItsTransaction(t *testing.T) {
	before := stamp(1000) + wire("SET a 1")
	r, _ := record(before + wire("MULTI", "DEL a", "WIPE", "EXEC", "wipe"))
	if got := r.segments[1].Flush; got != int64(len(before)) {
		t.Errorf("the flush is at %d, not %d", got, len(before))
	}
}

func TestTimeOnlyGrowsWithinAChain(t *testing.T) {
	for _, jump := range []int64{-object.JumpSeconds - 1, object.JumpSeconds + 1} {
		r, err := record(stamp(1000) + wire("DEL a") + stamp(990) + wire("DEL b") + stamp(1000+jump) + wire("DEL c"))
		if !errors.Is(err, errJump) || !maps.Equal(r.seconds, map[int64]string{1000: wire("DEL a", "DEL b")}) {
			t.Errorf("a jump by %d gives %v: %v", jump, r.seconds, err)
		}
	}
}

func TestSecondsThatComeTwiceAreNoted(t *testing.T) {
	r, _ := record(stamp(1000) + stamp(999) + stamp(1001) + stamp(998) + stamp(999) + stamp(1000) + stamp(1001) +
		stamp(1002))
	if got := fmt.Sprint(r.notes); got != "[998 999 1000 1001]" {
		t.Errorf("the notes are %s", got)
	}
}

func TestUnknownCommandIsNoted(t *testing.T) {
	stream := stamp(1000) + wire("DEL a", "PING", "SELECT 1", "MULTI", "TS.ADD a")
	if r, _ := record(stream + wire("EXEC")); fmt.Sprint(r.notes) != fmt.Sprint("[TS.ADD@", len(stream), "]") {
		t.Errorf("the notes are %s", r.notes)
	}
}

func FuzzScanner(f *testing.F) {
	f.Add([]byte(stamp(1000) + wire("SET a 1") + "*1\r\n$-1\r\n"))
	f.Fuzz(func(t *testing.T, stream []byte) {
		var passed []byte
		s := newScanner(bytes.NewReader(stream), 0)
		for err := error(nil); err == nil; {
			if _, err = s.next(); err == nil {
				err = s.pass(func(offset int64, b []byte) error {
					passed = append(passed[:offset], b...)
					return nil
				})
			}
		}
		if !bytes.HasPrefix(stream, passed) {
			t.Errorf("%q is passed on as %q", stream, passed)
		}
	})
}
