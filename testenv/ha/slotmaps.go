package ha

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"

	"valkey/internal/slot"
	"valkey/testenv"
)

// Run is a row of SLOTMAP GET: consecutive slots with the same state and version.
type Run struct {
	slot.Range
	State   string
	Version int64
}

// Runs is a shard's slot map, in the order of the slots.
type Runs []Run

// SlotMap returns the map that a server of a strict cluster has.
func SlotMap(n *Node) (runs Runs, err error) {
	v, err := Ask(n, askMax, "SLOTMAP", "GET")
	if err != nil {
		return nil, fmt.Errorf("SLOTMAP GET on %s: %w", n.Name, err)
	}
	rows, _ := v.([]any)
	for _, row := range rows {
		var r Run
		if _, err := fmt.Sscanf(fmt.Sprint(row), "[%d %d %s %d", &r.First, &r.Last, &r.State, &r.Version); err != nil {
			return nil, fmt.Errorf("SLOTMAP GET on %s has the row %v: %w", n.Name, row, err)
		}
		runs = append(runs, r)
	}
	return runs, nil
}

// Of returns the row that has a slot, or the zero Run.
func (runs Runs) Of(number int) Run {
	i := slices.IndexFunc(runs, func(r Run) bool { return r.First <= number && number <= r.Last })
	if i < 0 {
		return Run{}
	}
	return runs[i]
}

// Owned returns the ranges that the shard owns.
func (runs Runs) Owned() (owned []slot.Range) {
	for _, r := range runs {
		switch last := len(owned) - 1; {
		case r.State != "owned":
		case last >= 0 && owned[last].Last+1 == r.First:
			owned[last].Last = r.Last
		default:
			owned = append(owned, r.Range)
		}
	}
	return owned
}

// Owns reports whether the shard owns all of the slots.
func (runs Runs) Owns(slots slot.Range) bool {
	return slices.ContainsFunc(runs.Owned(), func(r slot.Range) bool {
		return r.First <= slots.First && slots.Last <= r.Last
	})
}

func mapSynced(primary *Node) error {
	info, err := Info(primary, "cluster")
	if err == nil && info["shard_map_synced"] != "1" {
		return fmt.Errorf("the map of %s is not on every member's disk", primary.Name)
	}
	return err
}

// Owners returns the primary of each slot according to the slot maps. It fails if a slot is moving, or does not have
// exactly one owner.
func Owners(primaries []*Node) ([]*Node, error) {
	owners := make([]*Node, slot.Count)
	for _, n := range primaries {
		info, err := Info(n, "cluster")
		if err != nil {
			return nil, fmt.Errorf("%s: %w", n.Name, err)
		}
		for _, state := range []string{"exporting", "importing", "prepared", "unsettled"} {
			if count := info["shard_"+state+"_slots"]; count != "0" {
				return nil, fmt.Errorf("%s has %s %s slots", n.Name, count, state)
			}
		}
		if err := mapSynced(n); err != nil {
			return nil, err
		}
		runs, err := SlotMap(n)
		if err != nil {
			return nil, err
		}
		for _, r := range runs.Owned() {
			for number := r.First; number <= r.Last; number++ {
				if other := owners[number]; other != nil {
					return nil, fmt.Errorf("both %s and %s own slot %d", other.Name, n.Name, number)
				}
				owners[number] = n
			}
		}
	}
	if number := slices.Index(owners, nil); number >= 0 {
		return nil, fmt.Errorf("no shard owns slot %d", number)
	}
	return owners, nil
}

// servesSlots returns an error if primary refuses a read in one of the slots that owners gives it. A shard that has
// restarted looks healthy while it compares its map with the other shards', but does not serve yet.
func servesSlots(primary *Node, owners []*Node) error {
	if !slices.Contains(owners, primary) {
		return nil
	}
	key := 0
	for owners[slot.Of([]byte(strconv.Itoa(key)))] != primary {
		key++
	}
	if _, err := Ask(primary, askMax, "EXISTS", key); err != nil {
		return fmt.Errorf("%s does not serve its slots: %w", primary.Name, err)
	}
	return nil
}

// Directions returns the address to which the CLUSTER SLOTS of server n directs each slot, or "" for none.
func Directions(n *Node) ([]string, error) {
	v, err := Ask(n, askMax, "CLUSTER", "SLOTS")
	if err != nil {
		return nil, fmt.Errorf("CLUSTER SLOTS on %s: %w", n.Name, err)
	}
	told := make([]string, slot.Count)
	rows, _ := v.([]any)
	for _, row := range rows {
		var first, last int
		var host, port string
		_, err := fmt.Sscanf(fmt.Sprint(row), "[%d %d [%s %s", &first, &last, &host, &port)
		if err != nil || first < 0 || last >= slot.Count {
			return nil, fmt.Errorf("CLUSTER SLOTS on %s has the row %v", n.Name, row)
		}
		addr := net.JoinHostPort(host, port)
		for number := first; number <= last; number++ {
			told[number] = addr
		}
	}
	return told, nil
}

// Directs returns an error unless the CLUSTER SLOTS of server n directs every slot to its primary in owners.
func Directs(n *Node, owners []*Node) error {
	told, err := Directions(n)
	if err != nil {
		return err
	}
	for number, owner := range owners {
		if told[number] != owner.Addr {
			return fmt.Errorf("%s directs slot %d to %q, and not to %s", n.Name, number, told[number], owner.Name)
		}
	}
	return nil
}

// BeginMove tells the primary source to start moving slots to target.
func BeginMove(source, target *Node, slots slot.Range) error {
	id, err := Ask(target, askMax, "CLUSTER", "MYID")
	if err != nil {
		return fmt.Errorf("CLUSTER MYID on %s: %w", target.Name, err)
	}
	_, err = Ask(source, askMax, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slots.First, slots.Last, "NODE", id)
	if err != nil {
		return fmt.Errorf("MIGRATESLOTS on %s: %w", source.Name, err)
	}
	return nil
}

// AwaitMove waits until the source's newest move has ended, and the target owns the slots.
func AwaitMove(ctx context.Context, source, target *Node, slots slot.Range) error {
	if err := awaitMigration(ctx, source); err != nil {
		return err
	}
	return testenv.Poll(ctx, awaitMax, func() error {
		runs, err := SlotMap(target)
		if err != nil {
			return err
		}
		if !runs.Owns(slots) {
			return fmt.Errorf("%s does not own slots %d-%d", target.Name, slots.First, slots.Last)
		}
		return mapSynced(target)
	})
}
