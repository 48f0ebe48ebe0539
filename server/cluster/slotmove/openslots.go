package slotmove

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/topology"
)

// primaryOrder is a CLUSTER SETSLOT from the primary that this replica has yet to apply. Replication may be ahead of
// gossip, so the node that the command names may be unknown here, or still look like a replica. Later SETSLOT commands
// queue behind it.
type primaryOrder struct {
	topology.Order
	// untilMs is when the order is dropped if it still fails.
	untilMs clock.Instant
}

// Follow applies a CLUSTER SETSLOT of the primary, as soon as this replica can.
func (m *Mover) Follow(o topology.Order) {
	o.FromPrimary = true
	m.orders = append(m.orders, primaryOrder{o, m.Engine.Now().AddMs(m.Config.ClusterNodeTimeout)})
	m.applyOrders()
}

func (m *Mover) applyOrders() {
	for len(m.orders) > 0 {
		o := m.orders[0]
		o.HasKeys = m.Engine.Keyspace.SlotKeys(o.Slot) > 0
		if err := m.Node.Order(o.Order); err != nil && m.Engine.Now() < o.untilMs {
			return
		} else if err != nil {
			m.Log.Warn().Err(err).Int("slot", o.Slot).Msg("The primary's CLUSTER SETSLOT cannot be applied")
		}
		m.orders = m.orders[1:]
	}
}

// The separators for importing and migrating slots in a snapshot, which lists them as `609<id,13>id,`.
const (
	markImporting = "<"
	markMigrating = ">"
)

// OpenSlots encodes the importing and migrating slots, for the snapshot that a new replica loads.
func (m *Mover) OpenSlots() string {
	var text []byte
	list := func(open map[int]*topology.Node, mark string) {
		for _, n := range slices.Sorted(maps.Keys(open)) {
			text = fmt.Appendf(text, "%d%s%s,", n, mark, open[n].ID)
		}
	}
	list(m.Router.View().Importing, markImporting)
	list(m.Router.View().Migrating, markMigrating)
	return string(text)
}

// adoptOpenSlots replaces this replica's importing and migrating slots with the primary's, as OpenSlots encoded them.
func (m *Mover) adoptOpenSlots(text string) {
	m.orders = nil
	v := m.Router.View()
	for _, open := range []map[int]*topology.Node{v.Importing, v.Migrating} {
		for n := range open {
			m.Follow(topology.Order{Verb: topology.SlotStable, Slot: n})
		}
	}
	for entry := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		verb := topology.SlotImporting
		number, id, found := strings.Cut(entry, markImporting)
		if !found {
			verb = topology.SlotMigrating
			number, id, found = strings.Cut(entry, markMigrating)
		}
		n, err := strconv.Atoi(number)
		if !found || err != nil || n < 0 || n >= slot.Count {
			m.Log.Warn().Str("entry", fmt.Sprintf("%.64s", entry)).
				Msg("The primary's snapshot has a malformed open slot, which is ignored")
			continue
		}
		m.Follow(topology.Order{Verb: verb, Slot: n, ID: id})
	}
}
