package keep_test

import (
	"testing"

	"valkey/protocol/keep"
)

func TestFrontPortHearsOnlyOfTheLevelThatItAsksFor(t *testing.T) {
	for _, c := range []struct {
		number uint32
		line   string
		level  keep.LinkLevel
	}{
		{5, "+OK 4\r\n", keep.Plain},
		{5 | 1<<31, "+OK 4 PINGS\r\n", keep.Pings},
		{5 | 1<<31 | 1<<30, "+OK 4 PINGS\r\n", keep.Pings},
		{5 | keep.AsksForMigration, "+OK 4 SHARDS CHALLENGES MIGRATION\r\n", keep.ShardPorts},
	} {
		line := string(keep.LinkAnswer(c.number, 4))
		if loops, level, ok := keep.ParseLinkAnswer(line); line != c.line || !ok || loops != 4 || level != c.level {
			t.Errorf("link %d gets %q, which is read as %d, %v, %v", c.number, line, loops, level, ok)
		}
	}
}

func TestAnswerOfAServerWithoutChallenges(t *testing.T) {
	if loops, level, ok := keep.ParseLinkAnswer("+OK 4 MIGRATION\r\n"); !ok || loops != 4 || level != keep.Migration {
		t.Errorf("it is read as %d, %v, %v", loops, level, ok)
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
