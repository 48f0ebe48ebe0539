package clusters

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/options"
)

// info prints each primary's numbers of keys, slots and replicas.
func (m *manager) info(args []string) error {
	if err := m.load(args[0]); err != nil {
		return err
	}
	return cmp.Or(m.summary(), m.wantAllShards())
}

func (m *manager) summary() error {
	total := int64(0)
	primaries := m.primaries()
	for _, n := range primaries {
		byDatabase, err := n.keysByDatabase()
		if err != nil {
			return err
		}
		keys := int64(0)
		for _, count := range byDatabase {
			keys += count
		}
		total += keys
		m.print("%s (%s...) -> %d keys | %d slots | %d replicas.\n", n.addr(), n.id[:min(len(n.id), 8)], keys,
			n.slots.count(), m.replicasOf(n.id))
	}
	m.say(good, "[OK] %d keys in %d primaries.", total, len(primaries))
	m.print("%.2f keys per slot on average.\n", float64(total)/slotCount)
	return nil
}

// check prints the key counts and runs the cluster check. It fails if there is any problem.
func (m *manager) check(args []string) error {
	if err := m.load(args[0]); err != nil {
		return err
	}
	if err := m.summary(); err != nil {
		return err
	}
	if !m.inspect(true) {
		return errSaid
	}
	return nil
}

// inspect checks that the nodes agree, that no slot is open and that all slots are covered. It prints the findings, and
// reports whether the cluster is healthy. If list is set, it first prints every node.
func (m *manager) inspect(list bool) bool {
	m.say(info, ">>> Performing Cluster Check (using node %s)", m.nodes[0].addr())
	if list {
		for _, n := range m.nodes {
			m.show(n, "")
		}
	}
	sound := !slices.ContainsFunc(m.nodes, func(n *node) bool { return n.view != m.nodes[0].view })
	if sound {
		m.say(good, "[OK] All nodes agree about slots configuration.")
	} else {
		m.say(bad, "[ERR] Nodes don't agree about configuration!")
	}
	m.say(info, ">>> Check for open slots...")
	if open := m.openSlots(true); len(open) > 0 {
		m.say(bad, "[WARNING] The following slots are open: %s.", numbers(open))
		sound = false
	}
	m.say(info, ">>> Check slots coverage...")
	if len(m.uncovered()) == 0 {
		m.say(good, "[OK] All %d slots covered.", slotCount)
	} else {
		m.say(bad, "[ERR] Not all %d slots are covered by nodes.", slotCount)
		sound = false
	}
	if m.manyOwners {
		m.say(info, ">>> Check for multiple slot owners...")
		if many := m.contested(); len(many) > 0 {
			m.say(bad, "[WARNING] Slots with several owners: %s.", numbers(many))
			return false
		}
		m.say(good, "[OK] No multiple owners found.")
	}
	return sound
}

func numbers(slots []int) string {
	return strings.Trim(strings.ReplaceAll(fmt.Sprint(slots), " ", ","), "[]")
}

// openSlots returns the slots that any node has marked as importing or migrating. If tell is set, it warns of them.
func (m *manager) openSlots(tell bool) []int {
	open := map[int]bool{}
	for _, n := range m.nodes {
		for state, slots := range map[string]map[int]string{"importing": n.importing, "migrating": n.migrating} {
			if len(slots) == 0 {
				continue
			}
			some := slices.Sorted(maps.Keys(slots))
			if tell {
				m.say(bad, "[WARNING] Node %s has slots in %s state %s.", n.addr(), state, numbers(some))
			}
			for _, slot := range some {
				open[slot] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(open))
}

// owners returns the primaries that each believe they own slot.
func (m *manager) owners(slot int) []*node {
	return slices.DeleteFunc(m.primaries(), func(n *node) bool { return !n.slots[slot] })
}

func (m *manager) uncovered() (slots []int) {
	for slot := range slotCount {
		if len(m.owners(slot)) == 0 {
			slots = append(slots, slot)
		}
	}
	return slots
}

func (m *manager) contested() (slots []int) {
	for slot := range slotCount {
		if len(m.owners(slot)) > 1 {
			slots = append(slots, slot)
		}
	}
	return slots
}

// fix repairs what check finds: it completes interrupted moves, and assigns slots without an owner.
func (m *manager) fix(args []string) error {
	if err := m.load(args[0]); err != nil {
		return err
	}
	for _, n := range m.nodes[0].lost {
		if n.slots.count() > 0 && !m.unreachable {
			return options.Sayf("[ERR] %s cannot be reached and has %d slots. To give them to others, and lose their keys, "+
				"use --cluster-fix-with-unreachable-primaries.", n.addr(), n.slots.count())
		}
	}
	m.inspect(true)
	for _, slot := range m.openSlots(false) {
		m.say(info, ">>> Fixing open slot %d", slot)
		if err := m.fixSlotOwner(slot); err != nil {
			return err
		}
	}
	missing := m.uncovered()
	if len(missing) > 0 {
		if !m.agreed(fmt.Sprintf("Give %d slots without an owner to the nodes that answer?", len(missing))) {
			return errSaid
		}
		if err := m.cover(missing); err != nil {
			return err
		}
	}
	if m.manyOwners {
		for _, slot := range m.contested() {
			if err := m.fixSlotOwner(slot); err != nil {
				return err
			}
		}
	}
	if err := m.wait("the agreement of all nodes", m.agree); err != nil {
		return err
	}
	if !m.inspect(false) {
		return errSaid
	}
	return nil
}

// cover assigns the missing slots, which have no owner. A slot with keys goes to a node that holds some of them. The
// empty slots are divided evenly among the primaries.
func (m *manager) cover(missing []int) error {
	keys := map[int]bool{}
	for _, n := range m.primaries() {
		counts, err := n.countKeys(missing)
		if err != nil {
			return err
		}
		for i, count := range counts {
			if count > 0 {
				keys[missing[i]] = true
			}
		}
	}
	primaries, parts := m.primaries(), make([]slotSet, len(m.primaries()))
	for i, slot := range missing {
		if keys[slot] {
			if err := m.fixSlotOwner(slot); err != nil {
				return err
			}
		} else {
			parts[i*len(parts)/len(missing)][slot] = true
		}
	}
	for i, n := range primaries {
		if parts[i].count() == 0 {
			continue
		}
		m.print("Giving %d slots to %s\n", parts[i].count(), n.addr())
		if err := n.seize(&parts[i]); err != nil {
			return err
		}
	}
	return nil
}

// countKeys returns how many keys n has in each of slots, summed over all databases.
func (n *node) countKeys(slots []int) ([]int64, error) {
	counts := make([]int64, len(slots))
	return counts, n.eachDatabase(func(string) error {
		for _, slot := range slots {
			n.conn.Queue("CLUSTER", "COUNTKEYSINSLOT", strconv.Itoa(slot))
		}
		if err := n.conn.Flush(); err != nil {
			return err
		}
		for i := range slots {
			v, err := n.conn.Reply()
			if err != nil {
				return err
			}
			counts[i] += v.Int
		}
		return nil
	})
}

// holders returns the primaries that have keys in slot, in descending order of key count.
func (m *manager) holders(slot int) ([]*node, error) {
	keys := map[*node]int64{}
	for _, n := range m.primaries() {
		counts, err := n.countKeys([]int{slot})
		if err != nil {
			return nil, err
		}
		if counts[0] > 0 {
			keys[n] = counts[0]
		}
	}
	return slices.SortedFunc(maps.Keys(keys), func(a, b *node) int { return cmp.Compare(keys[b], keys[a]) }), nil
}

// fixSlotOwner makes one node the sole owner of slot, and moves all of the slot's keys there. If a source and a target
// agree that the slot is migrating between them, it completes that migration.
func (m *manager) fixSlotOwner(slot int) error {
	holders, err := m.holders(slot)
	if err != nil {
		return err
	}
	owners := m.owners(slot)
	if len(owners) == 1 {
		if to := m.find(owners[0].migrating[slot]); to != nil && to.importing[slot] == owners[0].id {
			return m.moveSlot(owners[0], to, slot)
		}
	}
	owner := m.choose(owners, holders)
	if len(owners) != 1 {
		for _, n := range owners {
			if n != owner {
				if _, err := n.do("CLUSTER", "DELSLOTS", strconv.Itoa(slot)); err != nil {
					return err
				}
				n.slots[slot] = false
			}
		}
		var one slotSet
		one[slot] = true
		if err := owner.seize(&one); err != nil {
			return err
		}
	}
	for _, n := range holders {
		if n == owner {
			continue
		}
		if n.importing[slot] == "" { // A node migrates keys of a slot that it does not own only while importing.
			if err := n.setSlot(slot, "IMPORTING", owner.id); err != nil {
				return err
			}
			n.importing[slot] = owner.id
		}
		if err := m.moveKeys(n, owner, slot); err != nil {
			return err
		}
	}
	for _, n := range m.primaries() {
		if n.importing[slot]+n.migrating[slot] != "" {
			if err := n.setSlot(slot, "STABLE", ""); err != nil {
				return err
			}
		}
	}
	return nil
}

// choose picks the owner of a slot: the current owner with the most keys, else the node with the most keys, else the
// primary with the fewest slots.
func (m *manager) choose(owners, holders []*node) *node {
	for _, n := range holders {
		if len(owners) == 0 || slices.Contains(owners, n) {
			return n
		}
	}
	if len(owners) > 0 {
		return owners[0]
	}
	return slices.MinFunc(m.primaries(), func(a, b *node) int { return cmp.Compare(a.slots.count(), b.slots.count()) })
}

// seize makes n the owner of slots, regardless of any node's view. It bumps n's epoch, so that its claim wins.
func (n *node) seize(slots *slotSet) error {
	var busy slotSet
	for slot, in := range slots {
		busy[slot] = in && n.assigned[slot]
		n.slots[slot] = n.slots[slot] || in
	}
	if busy.count() > 0 {
		if err := n.change("DELSLOTSRANGE", &busy); err != nil {
			return err
		}
	}
	if err := n.change("ADDSLOTSRANGE", slots); err != nil {
		return err
	}
	_, err := n.do("CLUSTER", "BUMPEPOCH")
	return err
}

// change adds slots to n or removes them. The argument how is ADDSLOTSRANGE or DELSLOTSRANGE.
func (n *node) change(how string, slots *slotSet) error {
	args := []string{"CLUSTER", how}
	for _, r := range slots.ranges() {
		args = append(args, strconv.Itoa(r[0]), strconv.Itoa(r[1]))
	}
	_, err := n.do(args...)
	return err
}

func (n *node) setSlot(slot int, state, id string) error {
	args := []string{"CLUSTER", "SETSLOT", strconv.Itoa(slot), state}
	if id != "" {
		args = append(args, id)
	}
	_, err := n.do(args...)
	return err
}
