package streams

import (
	"errors"
	"fmt"
	"testing"

	"valkey/store"
)

func TestMessagesAreRecalledWithinTheWindow(t *testing.T) {
	s := newStream(t)
	s.SetWindow(Window{Seconds: 10, Messages: 2})
	recalls := func(message string, now int64) bool {
		_, ok := s.Recall([]byte("p"), []byte(message), now)
		return ok
	}
	for i, message := range []string{"a", "b", "c"} {
		now := 20_000 + int64(i)
		s.Remember([]byte("p"), []byte(message), ID{Ms: uint64(now)}, now)
	}
	if recalls("a", 20_002) || !recalls("b", 30_000) || recalls("b", 30_001) || !recalls("c", 30_001) {
		t.Error("the latest two messages are not recalled for exactly ten seconds")
	}
	s.SetWindow(Window{Seconds: 11, Messages: 2})
	if recalls("c", 20_002) {
		t.Error("a message is recalled after the window has changed")
	}
}

func TestProducersThatHaveGoneAreForgotten(t *testing.T) {
	s := newStream(t)
	for second := range int64(20_000) {
		now := (1000 + second) * 1000
		s.Remember(fmt.Append(nil, "producer ", second), []byte("m"), ID{Ms: uint64(now)}, now)
	}
	if n := int64(s.dedup().producers.len(s.a)); n < DefaultWindow.Seconds || n > 4*DefaultWindow.Seconds {
		t.Errorf("%d producers are remembered, of which %d are within the window", n, DefaultWindow.Seconds)
	}
}

// noParts is a store.PartReader that implements only Corrupt.
type noParts struct{ store.PartReader }

func (noParts) Corrupt(reason string) error { return errors.New(reason) }

func TestExtraAsStored(t *testing.T) {
	window := ID{60, 2}.appendBinary(nil)
	stored := append(ID{7, 1}.appendBinary(window), "\x01p\x02id"...)
	for end := range len(stored) + 1 {
		var notes []string
		err := readExtra(noParts{}, stored[:end], func(e store.Element) error {
			Kind{}.Commands([]byte("s"), []store.Element{e}, func(argv ...[]byte) {
				notes = append(notes, fmt.Sprintf("%s", argv))
			})
			return nil
		})
		if whole := end == len(window) || end == len(stored); whole != (err == nil) {
			t.Errorf("%d bytes: %v", end, err)
		}
		if got := fmt.Sprint(notes); end == len(stored) && got != "[[XACK s #idmp-window 60-2] [XACK s #idmp:1:pid 7-1]]" {
			t.Errorf("the notes are %s", got)
		}
	}
}
