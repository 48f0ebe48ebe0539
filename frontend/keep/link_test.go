package keep_test

import (
	"testing"

	"valkey/frontend/keep"
)

func TestOnlyAFrontPortThatAsksHearsOfPings(t *testing.T) {
	for number, want := range map[uint32]string{5: "+OK 4\r\n", 5 | keep.AsksForPings: "+OK 4 PINGS\r\n"} {
		line := string(keep.LinkAnswer(number, 4))
		if loops, pings, ok := keep.ParseLinkAnswer(line); line != want || !ok || loops != 4 || pings != (number != 5) {
			t.Errorf("link %d gets %q, which is read as %d, %v, %v", number, line, loops, pings, ok)
		}
	}
}

func FuzzLinkAnswer(f *testing.F) {
	f.Add("+OK 4 PINGS\r\n")
	f.Add("+OK -1\r\n")
	f.Fuzz(func(t *testing.T, line string) {
		if loops, _, ok := keep.ParseLinkAnswer(line); ok && (loops < 1 || line[0] != '+') {
			t.Errorf("%q accepts a link with %d loops", line, loops)
		}
	})
}
