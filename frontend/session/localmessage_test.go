package session

import (
	"testing"

	"valkey/configs"
)

func TestMayMatchEvents(t *testing.T) {
	for name, want := range map[string][3]bool{
		"__keyevent@0__:del": {Channel: true, Pattern: true},
		"*":                  {Pattern: true},
		"_?key*":             {Pattern: true},
		`\__key*`:            {Pattern: true},
		"__kex*":             {},
		"news*":              {},
	} {
		for k := Channel; k <= Shard; k++ {
			if mayMatchEvents(k, name) != want[k] {
				t.Errorf("%s %s: want %v", words[k].subscribe, name, want[k])
			}
		}
	}
}

func TestSourcesKeepTheirBits(t *testing.T) {
	if configs.NotifyExpired != 1<<8 || configs.NotifyKeyMiss != 1<<13 {
		t.Error("servers exchange the bits of notify-keyspace-events, so a new class must come last")
	}
}
