package outlook_test

import (
	"strings"
	"testing"
	"time"

	"valkey/protocol/outlook"
)

func TestGoldenLivenessCommand(t *testing.T) {
	if got := strings.Join(outlook.LivenessCommand(), " "); got != "SLAVEOF SYNC alive" {
		t.Errorf("released servers do not know %q", got)
	}
}

func TestParseLife(t *testing.T) {
	const blocked = 70 * time.Millisecond
	for text, want := range map[string]outlook.Life{
		"PONG 70":                    {Blocked: blocked},
		"PONG 70 of a later release": {Blocked: blocked},
		"PONG 70 unheard-of 1000":    {Blocked: blocked},
		"PONG 70 aof 1000 and more":  {Blocked: blocked, Illness: outlook.AOFFails, IllFor: time.Second},
		"PONG 70 busy":               {Blocked: blocked, Busy: true},
		"PONG 0 aof 1000 busy more":  {Illness: outlook.AOFFails, IllFor: time.Second, Busy: true},
		"PONG 0 low-memory 0":        {Illness: outlook.LowMemory},
	} {
		if got, ok := outlook.ParseLife(text); !ok || got != want {
			t.Errorf("%q is read as %v, %t", text, got, ok)
		}
	}
	for _, text := range []string{"", "70", "PONG", "PONG -1", "LOADING 1"} {
		if _, ok := outlook.ParseLife(text); ok {
			t.Errorf("%q counts as a sign of life", text)
		}
	}
}

func FuzzParseLife(f *testing.F) {
	f.Add("PONG 70")
	f.Add("PONG 0 memory 5 busy")
	f.Fuzz(func(t *testing.T, text string) {
		life, _ := outlook.ParseLife(text)
		if again, ok := outlook.ParseLife(life.String()); !ok || again != life {
			t.Fatalf("%q is read as %v, and then as %v", text, life, again)
		}
	})
}
