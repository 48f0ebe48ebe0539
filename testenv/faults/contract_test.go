package main

import (
	"strings"
	"testing"
	"time"

	"valkey/testenv/traffic"
)

func roamed(client string, o traffic.Outcome) result { return result{Roamers: seen(client, o).Clients} }

func TestContract(t *testing.T) {
	const isolated, repeated = "isolated/replica/30s", "thrice-killed"
	const crowded, full = "crowded-dropped-flow", "maxclients-power-cut"
	type outcome = traffic.Outcome
	eof, wait := []string{"EOF"}, shippedJudge.wait
	before := cost{Links: 1, Cores: 0.1}
	for _, tt := range []struct {
		cell   string
		result result
		want   string
	}{
		{isolated, roamed(roamingSubscriber, outcome{Pause: wait, Errors: eof, Lost: 101}), ""},
		{isolated, roamed(roamingSubscriber, outcome{Pause: wait, Errors: eof, Lost: 102}), "roaming-subscriber/lost"},
		{isolated, roamed(roamingSubscriber, outcome{Pause: wait, Lost: 1}), "roaming-subscriber/lost"},
		{isolated, roamed(roamingSubscriber, outcome{Pause: pastWait}), "roaming-subscriber/trapped"},
		{isolated, roamed(roamingWorker, outcome{Errors: eof, Lost: 1}), ""},
		{isolated, roamed(roamingWorker, outcome{Errors: eof, Lost: 2}), "roaming-worker/lost"},
		{isolated, roamed(roamingCounter, outcome{Errors: eof, Doubled: 1}), ""},
		{isolated, roamed(roamingCounter, outcome{Errors: eof, Doubled: 2}), "roaming-counter/doubled"},
		{isolated, roamed(roamingCounter, outcome{Errors: eof, Lost: 1}), "roaming-counter/lost"},
		{isolated, roamed(roamingWriter, outcome{Errors: eof, Late: 1}), "roaming-writer/late"},
		{repeated, roamed(roamingWorker, outcome{Errors: eof}), "roaming-worker/errors"},
		{repeated, roamed(roamingWorker, outcome{Pause: 2 * time.Second}), "roaming-worker/pause"},
		{repeated, result{Failovers: 3}, ""},
		{repeated, result{Failovers: 4}, "fleet/chain"},
		{crowded, result{Failovers: 1}, "fleet/chain"},
		{crowded, result{Crowd: crowdResult{Before: before, After: cost{Cores: 0.15}, LinksMax: linksMax}}, ""},
		{crowded, result{Crowd: crowdResult{Before: before, After: cost{Cores: 0.2}}}, "crowd/cost"},
		{crowded, result{Crowd: crowdResult{LinksMax: linksMax + 1}}, "crowd/links"},
		{crowded, result{Crowd: crowdResult{Closed: "EOF"}}, "crowd/errors"},
		{full, result{Crowd: crowdResult{Moved: advisedTimeout}}, ""},
		{full, result{Crowd: crowdResult{Moved: pastWait, Refused: "ERR"}}, "crowd/refused"},
	} {
		cells, err := choose(tt.cell)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, f := range shippedJudge.broken(cells[0], tt.result) {
			names = append(names, f.name())
		}
		if got := strings.Join(names, " "); got != tt.want {
			t.Errorf("%s, %+v %+v: got %q, want %q", tt.cell, tt.result.Roamers, tt.result.Crowd, got, tt.want)
		}
	}
}
