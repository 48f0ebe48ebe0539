package main

import (
	"slices"
	"strings"
	"time"

	"valkey/testenv/traffic"
)

// This file lists the cells of three shards on three machines, and says what their clients are promised.

const (
	shardCount = 3

	shardsPrimary     place = "shards-primary"
	shardsReplica     place = "shards-replica"
	shardsLeader      place = "shards-leader"
	shardsApplication place = "shards-application"
	// allPrimaries is a machine that has the primaries of all shards.
	allPrimaries place = "shards-primaries"

	// At these places, the clients' slots keep moving from shard to shard.
	movingPrimary     place = "moving-primary"
	movingReplica     place = "moving-replica"
	movingApplication place = "moving-application"
	// rebalancing is the primary of a shard that has all slots, while the task rebalance gives two thirds away.
	rebalancing place = "rebalancing-primary"
)

// shardPlaces has, for each place, the one that it stands for in a single fleet, and its cells. Nine servers make a
// cell costly, so only the primary gets every fault.
var shardPlaces = []struct {
	place, ofThree place
	// cells are patterns of fault/length.
	cells []pattern
}{
	{shardsPrimary, primary, []pattern{"*/3s", "killed,frozen,power-cut/30s"}},
	{shardsReplica, replica, []pattern{"killed,frozen,busy/3s"}},
	{shardsLeader, leader, []pattern{"killed,frozen/3s"}},
	{allPrimaries, primary, []pattern{"disk-hung,power-cut,cut/3s"}},
	{shardsApplication, application, []pattern{"killed,frozen,cut,dropped-flow/3s"}},
	{movingPrimary, primary, []pattern{"*/3s", "power-cut,cut/30s"}},
	{movingReplica, replica, []pattern{"killed,frozen/3s"}},
	{movingApplication, application, []pattern{"dropped-flow/3s"}},
	{rebalancing, primary, []pattern{"killed,frozen,power-cut/3s"}},
}

// shardCells returns the fault's cells with three shards.
func (f *fault) shardCells() (cells []cell) {
	for _, at := range shardPlaces {
		if !slices.Contains(singleFaults, f) || !slices.Contains(f.places, at.ofThree) {
			continue
		}
		for _, length := range lengths {
			isWanted := func(p pattern) bool { return p.matches(f.name + "/" + length.String()) }
			if slices.ContainsFunc(at.cells, isWanted) {
				cells = append(cells, cell{f, at.place, length})
			}
		}
	}
	return cells
}

// ofOneShard returns the place that stands for p in a single fleet.
func (p place) ofOneShard() place {
	for _, at := range shardPlaces {
		if at.place == p {
			return at.ofThree
		}
	}
	return p
}

func (p place) hasShards() bool { return p.ofOneShard() != p }

func (p place) keepsMoving() bool {
	return p == movingPrimary || p == movingReplica || p == movingApplication
}

func (p place) movesSlots() bool { return p.keepsMoving() || p == rebalancing }

// hasStockCluster reports whether a cluster of stock can suffer the cell. It has no sentinels and no task, and its
// nodes look no names up.
func (c cell) hasStockCluster() bool {
	return c.place != shardsLeader && c.place != rebalancing && !c.fault.byName
}

// sparesShardOf reports whether a client uses only a shard that has no process struck, and no slot of one that has.
func (c cell) sparesShardOf(client string) bool {
	strikesOneServer := c.fault.ofProcess && (c.place == shardsPrimary || c.place == shardsReplica)
	return strikesOneServer && (strings.HasSuffix(client, "-2") || strings.HasSuffix(client, "-3"))
}

// sparedPauseMax is shorter than any pause in which a silent server is found out.
const sparedPauseMax = 400 * time.Millisecond

func (j judge) promisedWithShards(c cell, o traffic.Outcome) allowance {
	switch {
	case c.sparesShardOf(o.Client):
		return allowance{pause: sparedPauseMax}
	case c.isOnlyAPause():
		return allowance{pause: j.recoveryTime}
	case c.fault.name != killed: // The application is away for less than its timeout, and keeps its connections.
		return allowance{pause: unlimited}
	}
	// The connections close once, with what was on its way. The libraries then repeat a call without telling.
	a := allowance{errors: unlimited, pause: unlimited}
	switch {
	case strings.Contains(o.Client, workers):
		a.lost = shardWorkers
	case strings.Contains(o.Client, shardedChannel):
		a.lost = int(o.Pause/slowPace) + 1
	default:
		a.doubled = 1
	}
	return a
}
