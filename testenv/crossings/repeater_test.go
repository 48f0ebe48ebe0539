package main

import (
	"testing"
	"time"

	"valkey/testenv/history"
)

func TestAbandonedWritesAreNoticed(t *testing.T) {
	held := history.Period{From: 10, Until: 20}
	for name, c := range map[string]struct {
		sent, ended time.Duration
		givenUp     bool
		final       []int64
		fails       bool
	}{
		"dropped":                  {11, 19, true, []int64{9, 2}, false},
		"run":                      {11, 19, true, []int64{9, 7, 2}, true},
		"sent before the pause":    {9, 19, true, []int64{7}, false},
		"given up after the pause": {11, 21, true, []int64{7}, false},
		"answered":                 {11, 19, false, []int64{7}, false},
	} {
		write := history.Write{Number: 7, Span: history.Span{Call: c.sent, Return: c.ended}}
		ran := executed([]attempt{{Write: write, givenUp: c.givenUp}}, c.final)
		if err := auditHeld(ran, held); (err != nil) != c.fails {
			t.Errorf("%s: %v", name, err)
		}
	}
}
