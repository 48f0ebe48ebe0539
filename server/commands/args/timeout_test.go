package args

import (
	"errors"
	"testing"

	"valkey/frontend/session"
	"valkey/internal/clock"
)

func TestTimeout(t *testing.T) {
	const now = 1000
	front := &session.Front{}
	front.Begin(clock.At(now, 1_700_000_000_000))
	for text, want := range map[string]clock.Instant{
		"0": 0, "-0": 0, "-0.0001": 0, "1": now + 1000, "0.001": now + 1, "0.0000001": now + 1, "1.1": now + 1100,
	} {
		c := session.Call{Front: front, Argv: [][]byte{[]byte(text)}}
		if got, err := Timeout(&c, 0); err != nil || got != want {
			t.Errorf("%s: %d, %v; want %d", text, got, err, want)
		}
	}
	for text, want := range map[string]error{
		"": errTimeout, "nan": errTimeout, "-0.5": session.ErrTimeoutNeg, "-inf": session.ErrTimeoutNeg,
		"inf": session.ErrTimeoutRange, "9223372036854775": session.ErrTimeoutRange, "1e300": session.ErrTimeoutRange,
	} {
		c := session.Call{Front: front, Argv: [][]byte{[]byte(text)}}
		if _, err := Timeout(&c, 0); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", text, err, want)
		}
	}
}
