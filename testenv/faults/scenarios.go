package main

import (
	"time"

	"valkey/testenv/lab"
)

// This file has the rows that hold the front port to its contract. Each adds clients or repetitions to a fault, at the
// few places and lengths at which they matter.

const (
	// pastTimeout makes the roaming writer give up, and ends just before TCP sends its request for the sixth time.
	pastTimeout = 6 * time.Second
	// pastWait outlasts a front port's wait, and the slack that the judge adds.
	pastWait = 30 * time.Second
	// pastDetection is long enough for a failover, or for a front port to replace its links.
	pastDetection = 3 * time.Second

	thrice = 3
)

var scenarios = []*fault{
	{
		name: "isolated", places: []place{primary, replica}, strike: withinFleet(lab.Partition),
		lengths: []time.Duration{pastTimeout, pastWait}, hasRoamers: true, strandsRoamers: true,
	},
	{
		name: "isolated-in", places: []place{replica}, strike: withinFleet(inbound(lab.Drop)),
		lengths: []time.Duration{pastWait}, hasRoamers: true, strandsRoamers: true,
	},
	{
		name: "isolated-out", places: []place{replica}, strike: withinFleet(lab.Drop),
		lengths: []time.Duration{pastTimeout, pastWait}, hasRoamers: true, strandsRoamers: true,
	},
	{
		name: slowReads, places: []place{replica}, strike: amidSlowReads(onLinks(inbound(lab.DropLarge))),
		lengths: []time.Duration{pastDetection, pastWait},
	},
	{name: slowCall, places: []place{primary}, strike: occupy, ofProcess: true, lengths: []time.Duration{pastDetection}},
	{
		name: "thrice-killed", places: []place{primary}, strike: kill, ofProcess: true,
		lengths: []time.Duration{pastDetection}, times: thrice, hasRoamers: true,
	},
	{
		name: "thrice-cut", places: []place{primary, replica}, strike: onLinks(lab.Partition),
		lengths: []time.Duration{pastDetection}, times: thrice,
	},
	{
		name: "crowded-dropped-flow", places: []place{application}, strike: dropFlows, leavesAPath: true,
		lengths: []time.Duration{pastDetection}, times: thrice, crowd: idleCrowd,
	},
	{
		name: "crowded-cut", places: []place{application}, strike: onLinks(lab.Partition),
		lengths: []time.Duration{pastDetection}, times: thrice, crowd: idleCrowd,
	},
	{
		name: "maxclients-power-cut", places: []place{replica}, strike: cutPower,
		lengths: []time.Duration{pastWait}, crowd: movingCrowd,
	},
}
