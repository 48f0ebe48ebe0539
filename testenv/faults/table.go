package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"valkey/testenv/lab"
)

// place is where a fault strikes: a process, or for a fault of disk or network, that process's machine.
type place string

const (
	primary     place = "primary"
	replica     place = "replica"
	leader      place = "leader"
	application place = "application"
	allServers  place = "all"
)

var (
	everywhere = []place{primary, replica, leader, application, allServers}
	// The application has no disk, and its clients would die with its power.
	inTheFleet = []place{primary, replica, leader, allServers}
	// All servers together have no single peer.
	oneMachine = []place{primary, replica, leader, application}

	lengths = []time.Duration{300 * time.Millisecond, 3 * time.Second, 30 * time.Second}
)

// longOutage outlasts every timeout of ours, but none of TCP's.
const longOutage = 3 * time.Minute

// fault is a row of the table.
type fault struct {
	name   string
	places []place
	strike func(target) (lab.Repair, error)
	// ofProcess says that the fault strikes a process, which at the application is the front port.
	ofProcess bool
	// byName makes the fleet go by host names, as the chart's does, so that it needs the name servers.
	byName bool
	// hasPeer says that the fault lies between two machines.
	hasPeer bool
	// leavesAPath says that a struck application can still connect to the primary.
	leavesAPath bool
	// isOutage says that the fault parts a struck application from the primary, and also lasts for longOutage there.
	isOutage bool

	// lengths replaces the usual ones.
	lengths []time.Duration
	// times is how often the fault comes, if that is more than once.
	times int
	// hasRoamers adds the clients of roamers.go. strandsRoamers says that their front port loses its way to a primary.
	hasRoamers, strandsRoamers bool
	crowd                      crowdKind
}

const (
	killed    = "killed"
	frozen    = "frozen"
	busy      = "busy"
	slowReads = "large-in-slow-reads"
	slowCall  = "slow-call"
	noMemory  = "no-memory"
	powerCut  = "power-cut"
)

var faults = slices.Concat(singleFaults, scenarios)

var singleFaults = []*fault{
	{name: killed, places: everywhere, strike: kill, ofProcess: true},
	{name: frozen, places: everywhere, strike: onProcesses(lab.Freeze), ofProcess: true, isOutage: true},
	{name: "starved", places: everywhere, strike: onProcesses(lab.Starve), ofProcess: true},
	{name: busy, places: []place{replica}, strike: occupy, ofProcess: true},
	{name: noMemory, places: everywhere, strike: onProcesses(lab.RefuseMemory), ofProcess: true},
	{name: "no-descriptors", places: everywhere, strike: onProcesses(lab.RefuseDescriptors), ofProcess: true},

	{name: "disk-full", places: inTheFleet, strike: onMachines(fillDisk)},
	{name: "disk-failing", places: inTheFleet, strike: onMachines(failDisk)},
	{name: "disk-slow", places: inTheFleet, strike: onMachines(slowDisk)},
	{name: "disk-hung", places: inTheFleet, strike: onMachines(hangDisk)},
	{name: powerCut, places: inTheFleet, strike: cutPower},

	{name: "cut", places: everywhere, strike: onLinks(lab.Partition), isOutage: true},
	{name: "cut-in", places: everywhere, strike: onLinks(inbound(lab.Drop)), isOutage: true},
	{name: "cut-out", places: everywhere, strike: onLinks(lab.Drop), isOutage: true},
	{name: "cut-peer", places: oneMachine, strike: cutFromPeer, hasPeer: true, isOutage: true},
	{name: "dropped-flow", places: oneMachine, strike: dropFlows, hasPeer: true, leavesAPath: true},
	{name: "lossy", places: everywhere, strike: onLinks(dropOneInFive)},
	{name: "large-in", places: everywhere, strike: onLinks(inbound(lab.DropLarge))},
	{name: "large-out", places: everywhere, strike: onLinks(lab.DropLarge)},
	{name: "no-names", places: everywhere, strike: silenceNameServers, byName: true},
	{name: "cut-with-names", places: []place{primary, replica, leader}, strike: cutWithNameServer, byName: true},
}

// cell is one fault, at one place, for one length of time.
type cell struct {
	fault  *fault
	place  place
	length time.Duration
}

func (c cell) String() string {
	return fmt.Sprintf("%s/%s/%gs", c.fault.name, c.place, c.length.Seconds())
}

func (c cell) fileName() string { return strings.ReplaceAll(c.String(), "/", "_") }

// isComparedWith reports whether the cell also runs on the reference of that name. Stock has no front port that could
// be struck or crowded. Shards are compared with stock alone.
func (c cell) isComparedWith(reference string) bool {
	if c.place.isInPair() || reference == threeCopies {
		return c.place.isInPair() && reference == threeCopies
	}
	if c.place.hasShards() && (reference != stock || !c.hasStockCluster()) {
		return false
	}
	return reference != stock || !(c.fault.ofProcess && c.place.ofThree() == application) && c.fault.crowd == noCrowd
}

// usesFleetFronts reports whether any client uses the front ports on the fleet's machines.
func (c cell) usesFleetFronts() bool { return c.fault.hasRoamers || c.fault.crowd == movingCrowd }

func (c cell) strikes() int { return max(c.fault.times, 1) }

// failoversMax allows a shard one for each strike. A crowd's faults spare the primary, which must then keep its role.
// So must one that is only busy.
func (c cell) failoversMax() int {
	if c.fault.crowd != noCrowd || c.fault.name == slowCall {
		return 0
	}
	return c.strikes()
}

// isOnlyAPause reports whether the guide promises that to the clients of a front port.
func (c cell) isOnlyAPause() bool {
	return c.place != allServers && (c.place.ofThree() != application || c.fault.leavesAPath)
}

// serverLines returns the cell's departures from the shipped settings.
func (c cell) serverLines() string {
	lines := "notify-keyspace-events Ex\n" // The listener for expired keys needs it.
	if c.fault.name == powerCut && c.place == allServers {
		lines += "appendfsync always\n" // The guide promises nothing about the last second without it.
	}
	if c.fault.name == busy || c.fault.name == slowReads || c.fault.name == slowCall {
		lines += "enable-debug-command yes\n" // DEBUG SLEEP is a slow command that takes no CPU from other sites.
	}
	if c.fault.crowd == movingCrowd {
		lines += fmt.Sprintf("maxclients %d\n", smallMaxclients) // A few hundred connections then nearly fill it.
	}
	return lines
}

func table() (cells []cell) {
	for _, f := range faults {
		own := f.lengths
		if own == nil {
			own = lengths
		}
		for _, p := range f.allPlaces() {
			for _, length := range own {
				cells = append(cells, cell{f, p, length})
			}
			if f.isOutage && p == application {
				cells = append(cells, cell{f, p, longOutage})
			}
			if f.name == frozen && p == pairPrimary {
				cells = append(cells, cell{f, p, briefFreeze})
			}
		}
		cells = append(cells, f.shardCells()...)
	}
	return cells
}

// pattern matches names whose parts have slashes between them. Each of its own parts is a list of globs with commas
// between them, and missing parts match anything.
type pattern string

func (p pattern) matches(name string) bool {
	wanted, parts := strings.Split(string(p), "/"), strings.Split(name, "/")
	if len(wanted) > len(parts) {
		return false
	}
	for i, globs := range wanted {
		fits := func(glob string) bool {
			matched, _ := path.Match(glob, parts[i]) // A malformed glob matches nothing.
			return matched
		}
		if !slices.ContainsFunc(strings.Split(globs, ","), fits) {
			return false
		}
	}
	return true
}

// check returns an error unless each of the pattern's globs helps to match one of the names, so that typos show.
func (p pattern) check(names []string) error {
	parts := strings.Split(string(p), "/")
	for i, globs := range parts {
		for glob := range strings.SplitSeq(globs, ",") {
			narrowed := pattern(strings.Join(slices.Concat(parts[:i], []string{glob}, parts[i+1:]), "/"))
			if !slices.ContainsFunc(names, narrowed.matches) {
				return fmt.Errorf("%q matches nothing; names are like %s", narrowed, names[0])
			}
		}
	}
	return nil
}

// choose returns the cells that match any of the patterns, which have blanks between them. None stands for all.
func choose(patterns string) ([]cell, error) {
	cells, texts := table(), strings.Fields(patterns)
	var names []string
	for _, c := range cells {
		names = append(names, c.String())
	}
	for _, text := range texts {
		if err := pattern(text).check(names); err != nil {
			return nil, fmt.Errorf("%w, and -list prints all", err)
		}
	}
	return slices.DeleteFunc(cells, func(c cell) bool {
		matches := func(text string) bool { return pattern(text).matches(c.String()) }
		return len(texts) > 0 && !slices.ContainsFunc(texts, matches)
	}), nil
}
