package monitor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// stagedShards are two shards that serve half of the slots each. Tests change what the shards report between checks.
type stagedShards struct {
	cluster  cluster
	one, two shard
	now      time.Duration
}

func newStagedShards(t *testing.T) *stagedShards {
	t.Helper()
	half := func(name, ranges string) shard {
		e, w := staged(t, name, nil, nothingMore)
		e.advance(time.Second)
		w.fleet.Primary.AOF = true
		w.owner.Situation.Primary = &insync.Server{Answers: true}
		w.owner.Situation.Primary.Report.Leased = true
		w.diagnosis.hasOwnObstacle = false
		account := &w.fleet.Primary.Profile.Shard
		*account = observe.Shard{State: "shard", Cluster: "s", ID: name, Ranges: ranges, Owned: 8192, KnownShards: 2}
		return shard{Shard: account, watch: w}
	}
	return &stagedShards{one: half("one", "0-8191"), two: half("two", "8192-16383")}
}

// look advances the time, runs one check of the cluster, and returns the codes of its warnings.
func (s *stagedShards) look() (codes []string) {
	s.now += lookEvery
	s.cluster.look([]shard{s.one, s.two}, s.now)
	for _, w := range warning.Parse(s.cluster.text) {
		codes = append(codes, w.Code)
	}
	return codes
}

func TestClusterWarnsOfWhatLasts(t *testing.T) {
	for _, c := range []struct {
		code, names string
		spoil       func(two shard)
	}{
		{"", "", func(shard) {}},
		{"slots-unowned", "8192-8199,", func(s shard) { s.Ranges = "8200-16383" }},
		{"slots-contested", "8000-8191 have more than one owner: one, two;", func(s shard) { s.Ranges = "8000-16383" }},
		{"slots-unsettled", ": two;", func(s shard) {
			s.Ranges = "8200-16383"
			s.Prepared, s.Unsettled = 8, 8
		}},
		{"slots-superseded", ": two;", func(s shard) { s.Superseded = 1 }},
		// The slots that an unserved shard last reported must be ignored.
		{"shard-unserved", ": two;", func(s shard) {
			s.watch.owner.Situation.Primary.Answers = false
			s.Ranges = "8000-9000"
		}},
		{"shard-unprotected", ": two;", func(s shard) { s.watch.diagnosis.hasOwnObstacle = true }},
		{"shard-misconfigured", "of two lacks appendonly", func(s shard) { s.watch.fleet.Primary.AOF = false }},
		{"bus-gap", "of two knows 1 of 2", func(s shard) { s.KnownShards = 1 }},
		{"bus-gap", "primary of two", func(s shard) { s.UnmetReplicas = 1 }},
		{"shard-unwatched", "2 of 3", func(s shard) { // The unwatched third shard may own the missing slots.
			s.KnownShards = 3
			s.Ranges = "8200-16383"
		}},
	} {
		s := newStagedShards(t)
		c.spoil(s.two)
		for range 3 {
			if codes := s.look(); len(codes) > 0 && c.code != "slots-superseded" {
				t.Errorf("%s: at once %v", c.code, codes)
			}
		}
		for s.now <= gossipAfter {
			s.look()
		}
		if !slices.Equal(s.look(), strings.Fields(c.code)) || !strings.Contains(s.cluster.text, c.names) {
			t.Errorf("%s: %s", c.code, s.cluster.text)
		}
	}
}

// TestSeriesOfMovesIsNoFault has the source and the target of each slot move report it one check apart, so that every
// check finds some slots unowned or contested, but never the same ones. That must cause no warning.
func TestSeriesOfMovesIsNoFault(t *testing.T) {
	for _, lag := range []int{-10, 10} {
		s := newStagedShards(t)
		for border := 8000; border > 7000; border -= 10 {
			s.one.Ranges, s.two.Ranges = fmt.Sprintf("0-%d", border-1), fmt.Sprintf("%d-16383", border+lag)
			if codes := s.look(); len(codes) > 0 {
				t.Fatal(s.cluster.text)
			}
		}
	}
}

func TestShardIsInRecordAndQuorum(t *testing.T) {
	const account = "aof_enabled:1\r\nshard_state:shard\r\nshard_cluster:s1\r\nshard_id:s12\r\nshard_known_shards:1\r\n" +
		"shard_slot_ranges:0-9 20-20\r\nshard_slots:11\r\nshard_superseded_slots:1"
	e, _ := staged(t, "m", []string{"10.0.0.2"}, nothingMore)
	e.infos["10.0.0.1:6379"] += "\r\n" + account
	e.advance(20 * time.Second)
	record, _ := e.mon.Record("m")
	if !slices.Contains(record, Field{"shard-slot-ranges", "0-9 20-20"}) {
		t.Errorf("the record is %v", record)
	}
	u, _ := e.mon.Usable("m")
	for _, want := range []string{"[slots-superseded]", "10.0.0.2:6379 of m lacks cluster-enabled"} {
		if !u.Group || !strings.Contains(u.Warnings, want) {
			t.Errorf("%q is missing, or is an obstacle: %+v", want, u)
		}
	}
}
