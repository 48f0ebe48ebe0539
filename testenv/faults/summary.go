package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/testenv/traffic"
)

// This file condenses the cells into the tables of docs/bench.md, which have one row for each fault.

// column has the outcomes of some clients on one subject.
type column struct {
	heading, subject string
	wanted           func(traffic.Outcome) bool
}

var (
	throughFront = column{"ours, through the front port", ours, isFronted}
	fleetColumns = []column{throughFront, {"Valkey", stock, isFronted}}
	alikeColumns = []column{
		throughFront,
		{"ours, by asking the sentinels", direct, isFronted},
		{"Valkey, tuned", quickStock, isFronted},
		{"Valkey", stock, isFronted},
	}
	pairColumns = []column{throughFront, {"three copies, through the front port", threeCopies, isFronted}}
	// On stock, each library has its own way through a failover.
	shardColumns = []column{throughFront, onStock(goRedisName), onStock(valkeyGoName), onStock(redisPyName)}
)

func onStock(library string) column {
	usesIt := func(o traffic.Outcome) bool { return strings.HasPrefix(o.Client, library) }
	return column{"Valkey Cluster, " + library, stock, usesIt}
}

var summaryTables = []struct {
	heading string
	places  []place
	columns []column
}{
	{"one machine of the fleet", oneFleetMachine, alikeColumns},
	{"the application's machine", []place{application}, fleetColumns},
	{"all servers", []place{allServers}, fleetColumns},
	{"one machine of a pair", inThePair, pairColumns},
	{"one machine of three shards", []place{shardsPrimary, shardsReplica, shardsLeader}, shardColumns},
	{"the machine with all three primaries", []place{allPrimaries}, shardColumns},
	{"one machine, while slots move", []place{movingPrimary, movingReplica, rebalancing}, shardColumns},
	{"the application's machine, with three shards", []place{shardsApplication, movingApplication}, shardColumns},
}

// summarize returns those tables. A row adds up all lengths and places of a fault, and each cell counts with its last
// trial.
func summarize(verdicts []verdict) (text []byte) {
	for _, t := range summaryTables {
		text = fmt.Appendf(text, "| fault of %s |", t.heading)
		for _, c := range t.columns {
			text = fmt.Appendf(text, " %s |", c.heading)
		}
		text = fmt.Appendf(text, "\n|---|%s\n", strings.Repeat("---|", len(t.columns)))
		for _, f := range faults {
			isElsewhere := func(v verdict) bool { return v.cell.fault != f || !slices.Contains(t.places, v.cell.place) }
			row := slices.DeleteFunc(slices.Clone(verdicts), isElsewhere)
			if len(throughFront.outcomesIn(row)) == 0 {
				continue
			}
			text = fmt.Appendf(text, "| %s |", f.name)
			for _, c := range t.columns {
				text = fmt.Appendf(text, " %s |", suffered(c.outcomesIn(row)))
			}
			text = append(text, '\n')
		}
		text = append(text, '\n')
	}
	return text
}

func (c column) outcomesIn(row []verdict) (outcomes []traffic.Outcome) {
	for _, v := range row {
		outcomes = append(outcomes, v.outcomes(c.subject, c.wanted)...)
	}
	return outcomes
}

// isFronted selects the clients that use a front port if the subject has one, and otherwise ask the sentinels.
func isFronted(o traffic.Outcome) bool { return o.Client != sentinelAware }

// outcomes returns what the wanted clients have noticed in a subject's last trial.
func (v verdict) outcomes(subject string, wanted func(traffic.Outcome) bool) (outcomes []traffic.Outcome) {
	results := v.results[subject]
	if len(results) == 0 {
		return nil
	}
	for _, o := range results[len(results)-1].Clients {
		if wanted(o) {
			outcomes = append(outcomes, o)
		}
	}
	return outcomes
}

// suffered gives the longest pause, and those counts that are not zero. Subscribers can stay on a dead connection long
// after all others are served, so their pause stands apart if it is over a second longer.
func suffered(outcomes []traffic.Outcome) string {
	if len(outcomes) == 0 {
		return "–"
	}
	sum := traffic.Sum(outcomes...)
	subscribes := func(o traffic.Outcome) bool { return cargoOf(o.Client) == message }
	callers := traffic.Sum(slices.DeleteFunc(slices.Clone(outcomes), subscribes)...)
	parts := []string{fmt.Sprintf("%.1f s", sum.Pause.Seconds())}
	if sum.Pause > callers.Pause+time.Second {
		parts[0] = fmt.Sprintf("%.1f s (subscribers %s)", callers.Pause.Seconds(), parts[0])
	}
	add := func(count int, what string) {
		if count > 0 {
			parts = append(parts, fmt.Sprint(count, " ", what))
		}
	}
	add(len(sum.Errors), "failed")
	lostOf := map[string]int{}
	for _, o := range outcomes {
		lostOf[cargoOf(o.Client)] += o.Lost
	}
	for _, cargo := range []string{write, job, message} {
		if lostOf[cargo] == 1 {
			add(1, cargo+" lost")
		} else {
			add(lostOf[cargo], cargo+"s lost")
		}
	}
	add(sum.Doubled, "doubled")
	return strings.Join(parts, ", ")
}

// What a client can lose. Only a write has been acknowledged to it.
const (
	write   = "write"
	job     = "job"
	message = "message"
)

func cargoOf(client string) string {
	switch {
	case strings.Contains(client, workers):
		return job
	case client == gateway, client == expiries, strings.Contains(client, shardedChannel):
		return message
	default:
		return write
	}
}
