package tasks

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// directory finds the sentinels and servers of a task, and owns the connections to them.
type directory struct {
	// group is nil without --sentinel.
	group *sentinels.Group
	// seed is the address of the node from which a --cluster task finds the others, and otherwise "".
	seed string
	// shard is the name given with --shard, or "".
	shard string
	// sentinels are those on the command line. No other sentinel is contacted, so no other gets their password.
	sentinels []*remote.Node
	// servers holds a node for each server seen so far, by address.
	servers map[string]*remote.Node
	// own holds further connections, which are closed when the task ends.
	own []*remote.Node
	// absent lists the servers and sentinels that the task leaves out, and absences has the reason for each.
	absent   []*remote.Node
	absences map[*remote.Node]string
	// sparePassword is a second password to try on any server that refuses the first.
	sparePassword string
}

func newDirectory(group *sentinels.Group, shard string) *directory {
	d := &directory{group: group, shard: shard, servers: map[string]*remote.Node{}, absences: map[*remote.Node]string{}}
	if group == nil {
		return d
	}
	for _, t := range group.Sentinels() {
		d.sentinels = append(d.sentinels, &remote.Node{Kind: "sentinel", Target: t})
	}
	return d
}

// onBus reports whether the task runs under --cluster.
func (d *directory) onBus() bool { return d.seed != "" }

func (d *directory) close() {
	for _, n := range slices.Concat(d.sentinels, d.own) {
		n.Close()
	}
	for _, n := range d.servers {
		n.Close()
	}
}

// anySentinel calls try on each sentinel in turn, until a call succeeds. If none does, it returns the first error.
func (d *directory) anySentinel(try func(*remote.Node) error) (first error) {
	for _, s := range d.presentSentinels() {
		err := try(s)
		if err == nil {
			return nil
		}
		first = cmp.Or(first, err)
	}
	return first
}

// watched returns the sorted names of all primaries that the sentinels watch.
func (d *directory) watched() (names []string, err error) {
	err = d.anySentinel(func(s *remote.Node) error {
		v, err := local(s, "MASTERS")
		for _, p := range sentinels.Rows(v) {
			names = append(names, p["name"])
		}
		if err == nil && len(names) == 0 {
			return fmt.Errorf("%s watches no primary", s)
		}
		return err
	})
	slices.Sort(names)
	return names, err
}

// chosen returns the name given with --shard or --primary-name, or else the names of all primaries.
func (d *directory) chosen() ([]string, error) {
	name := cmp.Or(d.shard, d.group.Name())
	if name == "" {
		return d.watched()
	}
	err := d.anySentinel(func(s *remote.Node) error {
		_, err := local(s, "MASTER", name)
		return err
	})
	if notWatched(err) {
		err = fmt.Errorf("no primary is called %q", name)
	}
	return []string{name}, err
}

// only is like chosen, for a task that works on a single primary. It fails if there are several.
func (d *directory) only() (string, error) {
	names, err := d.chosen()
	if err != nil {
		return "", err
	}
	if len(names) > 1 {
		return "", errChoose(names)
	}
	return names[0], nil
}

// latestView returns the view of a sentinel in contact with a majority, or else the view with the highest config epoch.
// The first answer will not do, as that sentinel may be cut off together with a former primary.
func (d *directory) latestView(name string) (latest view, first error) {
	for _, s := range d.presentSentinels() {
		v, err := viewOf(s, name)
		if err != nil {
			first = cmp.Or(first, err)
			continue
		}
		v.confirmed = hasMajority(s, name)
		newer := v.record.Int("config-epoch") - latest.record.Int("config-epoch")
		if v.confirmed && newer >= 0 {
			return v, nil
		}
		if latest.asked == nil || newer > 0 {
			latest = v
		}
	}
	if latest.asked == nil {
		return latest, first
	}
	return latest, nil
}

// locate asks the sentinels for the servers of the primary name. It does not contact the servers.
func (d *directory) locate(name string) (*fleet, error) {
	v, err := d.latestView(name)
	if err != nil {
		return nil, err
	}
	f := &fleet{name: name, view: v}
	f.replicaRows = d.withoutAbsent(f.replicaRows)
	f.dropRetired()
	f.primary = d.server(f.record)
	slices.SortFunc(f.replicaRows, func(a, b sentinels.Row) int { return cmp.Compare(a.Addr(), b.Addr()) })
	for _, row := range f.replicaRows {
		f.replicas = append(f.replicas, d.server(row))
	}
	return f, nil
}

func (d *directory) server(row sentinels.Row) *remote.Node {
	if d.servers[row.Addr()] == nil {
		d.servers[row.Addr()] = &remote.Node{
			Kind: "server", Target: d.group.Server(row), Spare: d.sparePassword, Suspect: sentinels.Unreachable(row),
		}
	}
	return d.servers[row.Addr()]
}

func (d *directory) serverAt(address string) (*remote.Node, error) {
	host, port := client.SplitAddress(address)
	if host == "" || port <= 0 {
		return nil, fmt.Errorf("%q is not HOST:PORT", address)
	}
	return d.server(sentinels.Row{"ip": host, "port": strconv.Itoa(port)}), nil
}

// watchedIfAny is like watched, but accepts sentinels that watch nothing yet. It merges the lists of all sentinels,
// since SENTINEL MONITOR and REMOVE affect only one at a time.
func (d *directory) watchedIfAny() (names []string, err error) {
	answered := false
	for _, s := range d.presentSentinels() {
		if answered && s.Suspect {
			break
		}
		v, failure := local(s, "MASTERS")
		answered = answered || failure == nil
		err = cmp.Or(err, failure)
		for _, p := range sentinels.Rows(v) {
			names = append(names, p["name"])
		}
	}
	if !answered {
		return nil, err
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// shardRecords returns the rows of a sentinel's list of primaries that describe shards of a strict cluster.
func (d *directory) shardRecords() (records []sentinels.Row, err error) {
	err = d.anySentinel(func(s *remote.Node) error {
		v, err := local(s, "MASTERS")
		records = slices.DeleteFunc(sentinels.Rows(v), func(p sentinels.Row) bool { return p["shard-id"] == "" })
		return err
	})
	return records, err
}
