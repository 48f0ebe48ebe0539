package clusters

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/cli/options"
	"valkey/frontend/resp"
)

// transfer holds the options of MIGRATE: keep (COPY) leaves the keys on the source, and replace (REPLACE) overwrites
// keys that the target already has.
type transfer struct{ keep, replace bool }

// migrate sends keys to another node.
func (m *manager) migrate(from, to *node, db string, keys []resp.Value, how transfer) error {
	args := []string{"MIGRATE", to.host, strconv.Itoa(to.port), "", db, strconv.Itoa(m.timeout)}
	if how.keep {
		args = append(args, "COPY")
	}
	if how.replace {
		args = append(args, "REPLACE")
	}
	switch t := m.target; {
	case t.Auth && t.User != "":
		args = append(args, "AUTH2", t.User, t.Password)
	case t.Auth:
		args = append(args, "AUTH", t.Password)
	}
	args = append(args, "KEYS")
	for _, k := range keys {
		args = append(args, k.Str)
	}
	// The source is silent while it waits for the target, once for the connection and once for the replies.
	from.conn.SetPatience(SilenceMax + 2*time.Duration(max(m.timeout, 0))*time.Millisecond)
	defer from.conn.SetPatience(SilenceMax)
	_, err := from.do(args...)
	return err
}

// isDuplicate reports whether a MIGRATE has failed because the target has one of the keys.
func isDuplicate(err error) bool { return err != nil && strings.Contains(err.Error(), "BUSYKEY") }

// moveKeys sends all keys of a slot. An interrupted MIGRATE leaves keys on both nodes; equal copies are no conflict.
func (m *manager) moveKeys(from, to *node, slot int) error {
	reported := time.Now()
	return from.eachDatabase(func(db string) error {
		for {
			if time.Since(reported) >= progressEvery {
				reported = time.Now()
				m.print(".")
			}
			v, err := from.do("CLUSTER", "GETKEYSINSLOT", strconv.Itoa(slot), strconv.Itoa(max(m.pipeline, 1)))
			if err != nil || len(v.Elems) == 0 {
				return err
			}
			err = m.migrate(from, to, db, v.Elems, transfer{replace: m.replace})
			if isDuplicate(err) {
				if err = wantEqualDuplicates(from, to, db, v.Elems); err == nil {
					err = m.migrate(from, to, db, v.Elems, transfer{replace: true})
				}
			}
			if err != nil {
				return err
			}
		}
	})
}

// announceOwner tells n that owner has taken over slot. It ignores the refusals of a node that has become a replica, or
// whose replicas do not answer, since such a node learns the new owner from the cluster bus.
func (n *node) announceOwner(slot int, owner *node) error {
	v, err := n.try("CLUSTER", "SETSLOT", strconv.Itoa(slot), "NODE", owner.id)
	if refusedWith(v, "ERR Please use SETSLOT only with", "UNBLOCKED", "LOADING", "NOREPLICAS", "MASTERDOWN") {
		return nil
	}
	return err
}

// moveSlot migrates a slot and its keys to another node, while clients continue to be served.
func (m *manager) moveSlot(from, to *node, slot int) error {
	if err := to.setSlot(slot, "IMPORTING", from.id); err != nil {
		return err
	}
	if err := from.setSlot(slot, "MIGRATING", to.id); err != nil {
		return err
	}
	if err := m.moveKeys(from, to, slot); err != nil {
		return err
	}
	// The target is told first, so that some node always serves the slot.
	if err := to.setSlot(slot, "NODE", to.id); err != nil {
		return err
	}
	told := []*node{from}
	for _, n := range m.primaries() {
		if n != to && n != from {
			told = append(told, n)
		}
	}
	for _, n := range told {
		if err := n.announceOwner(slot, to); err != nil {
			return err
		}
	}
	from.slots[slot], to.slots[slot] = false, true
	return nil
}

// moveSlots migrates a set of slots, either one by one or, with --cluster-use-atomic-slot-migration, all at once.
func (m *manager) moveSlots(from, to *node, slots *slotSet) error {
	m.print("Moving %d slots from %s to %s\n", slots.count(), from.addr(), to.addr())
	m.awaitReplicasOf(to) // A replica that is still in its full sync would not preserve the moved keys.
	if m.atomic {
		return m.moveAtOnce(from, to, slots)
	}
	for slot, in := range slots {
		if !in {
			continue
		}
		if err := m.moveSlot(from, to, slot); err != nil {
			return err
		}
		m.print("#")
	}
	m.print("\n")
	return nil
}

// moveAtOnce uses atomic slot migration: the nodes transfer the keys themselves, and all slots change owner at once.
func (m *manager) moveAtOnce(from, to *node, slots *slotSet) error {
	args := []string{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"}
	for _, r := range slots.ranges() {
		args = append(args, strconv.Itoa(r[0]), strconv.Itoa(r[1]))
	}
	if _, err := from.do(append(args, "NODE", to.id)...); err != nil {
		return err
	}
	sentBefore, reported := from.exportedBytes(), time.Now()
	for {
		move, err := from.lastExport()
		switch state := move["state"]; {
		case state == "success":
			from.drop(slots)
			return m.wait("the taking over of the slots", func() (bool, error) { return to.owns(slots) })
		case err != nil:
			// The error can follow a successful move: a source that gave up its last slot becomes a replica, and starts loading.
			if moved, _ := to.owns(slots); !moved {
				return err
			}
			from.drop(slots)
			return nil
		case state == "failed" || state == "cancelled":
			return options.Sayf("[ERR] The migration has %s: %s%s", state, move["message"], to.failureOf(move["name"]))
		case time.Since(reported) >= progressEvery:
			reported = time.Now()
			m.print("    %s, %d MiB sent\n", state, max(from.exportedBytes()-sentBefore, 0)>>20)
		}
		time.Sleep(pollEvery)
	}
}

// owns asks a node whether it has taken over the slots of an atomic move.
func (n *node) owns(slots *slotSet) (bool, error) {
	err := n.look()
	return err == nil && n.slots[slots.ranges()[0][0]], err
}

// progressEvery is the interval between progress messages during a long move.
const progressEvery = 2 * time.Second

// exportedBytes returns the total bytes that n has sent in atomic migrations, or 0 if it does not report them.
func (n *node) exportedBytes() int {
	v, _ := n.do("INFO", "stats") // The result only serves progress messages.
	_, rest, _ := strings.Cut(v.Str, "total_net_cluster_slot_export_bytes:")
	number, _, _ := strings.Cut(rest, "\r")
	bytes, _ := strconv.Atoi(number)
	return bytes
}

// migrations lists a node's atomic moves, the latest first.
func (n *node) migrations() (moves []map[string]string, err error) {
	v, err := n.try("CLUSTER", "GETSLOTMIGRATIONS")
	for _, entry := range v.Elems {
		moves = append(moves, fieldsOf(entry))
	}
	return moves, err
}

// lastExport returns the latest atomic migration in which n is the source.
func (n *node) lastExport() (map[string]string, error) {
	moves, err := n.migrations()
	if err != nil {
		return nil, err
	}
	for _, move := range moves {
		if move["operation"] != "IMPORT" {
			return move, nil
		}
	}
	return nil, options.Sayf("[ERR] %s does not list the migration: run --cluster check", n.addr())
}

// failureOf returns the message of the target n about the failed migration name, as a line to append to an error, or
// "". The source cannot tell the cause, as it only sees the connection close.
func (n *node) failureOf(name string) string {
	moves, _ := n.migrations() // On an error, the source's message is reported alone.
	for _, move := range moves {
		if move["name"] == name && move["message"] != "" {
			return "\n*** " + n.addr() + " says: " + move["message"]
		}
	}
	return ""
}

// prepare loads a cluster that is about to be changed, and fails if the cluster check finds a problem.
func (m *manager) prepare(addr string, list bool) error {
	if err := m.load(addr); err != nil {
		return err
	}
	if !m.inspect(list) {
		return options.Message("*** Please fix your cluster problems before resharding")
	}
	return nil
}

// reshard moves slots to one node.
func (m *manager) reshard(args []string) error {
	if err := m.prepare(args[0], true); err != nil {
		return err
	}
	for m.slots <= 0 || m.slots > slotCount {
		answer := m.ask("How many slots do you want to move (from 1 to %d)? ", slotCount)
		if answer == "" {
			return errSaid
		}
		m.slots = options.Atoi(answer)
	}
	if m.to == "" {
		m.to = m.ask("What is the receiving node ID? ")
	}
	to := m.find(m.to)
	if to == nil || !to.isPrimary() {
		return options.Sayf("*** The specified node (%s) is not known or not a primary, please retry.", m.to)
	}
	sources, err := m.sources(to)
	if err != nil {
		return err
	}
	counts := make([]int, len(sources))
	for i, n := range sources {
		counts[i] = n.slots.count()
	}
	m.print("\nReady to move %d slots.\n  Source nodes:\n", m.slots)
	plan := make([]slotSet, len(sources))
	for i, gives := range take(counts, m.slots) {
		m.show(sources[i], "    ")
		plan[i] = sources[i].first(gives)
	}
	m.print("  Destination node:\n")
	m.show(to, "    ")
	m.print("  Resharding plan:\n")
	for i := range plan {
		for _, r := range plan[i].ranges() {
			m.print("    Moving slot range %d-%d from %s\n", r[0], r[1], sources[i].id)
		}
	}
	if !m.Yes && m.ask("Do you want to proceed with the proposed reshard plan (yes/no)? ") != "yes" {
		return errSaid
	}
	for i := range plan {
		if plan[i].count() == 0 {
			continue
		}
		if err := m.moveSlots(sources[i], to, &plan[i]); err != nil {
			return err
		}
	}
	m.conclude()
	return nil
}

// sources returns the primaries from which reshard takes slots: those in --cluster-from, or else those that the user
// enters at a prompt.
func (m *manager) sources(to *node) (list []*node, err error) {
	ids := strings.Split(m.from, ",")
	if m.from == "" {
		ids = nil
		m.print("Please enter all the source node IDs.\n  Type 'all' to use all the nodes as source nodes for the hash " +
			"slots.\n  Type 'done' once you entered all the source nodes IDs.\n")
		for {
			id := m.ask("Source node #%d: ", len(ids)+1)
			if id == "done" || id == "" {
				break
			}
			ids = append(ids, id)
			if id == "all" {
				break
			}
		}
	}
	if slices.Contains(ids, "all") {
		list = m.primaries()
	} else {
		for _, id := range ids {
			n := m.find(id)
			if n == nil || !n.isPrimary() {
				return nil, options.Sayf("*** The specified node (%s) is not known or is not a primary, please retry.", id)
			}
			list = append(list, n)
		}
	}
	list = slices.DeleteFunc(list, func(n *node) bool { return n == to || n.slots.count() == 0 })
	if len(list) == 0 {
		return nil, options.Message("*** No source nodes given, operation aborted.")
	}
	return list, nil
}

// first returns the count lowest slots that n owns.
func (n *node) first(count int) (some slotSet) {
	for slot, in := range n.slots {
		if in && count > 0 {
			some[slot] = true
			count--
		}
	}
	return some
}

// rebalance moves slots until each primary has a share proportional to its weight.
func (m *manager) rebalance(args []string) error {
	if err := m.prepare(args[0], false); err != nil {
		return err
	}
	weights := map[*node]float64{}
	for id, weight := range m.weights {
		n := m.find(id)
		if n == nil {
			return options.Sayf("*** No such primary node %s", id)
		}
		if !n.isPrimary() { // A primary that gave up its last slot may have become a replica.
			m.say(warn, "*** Node %s is a replica, so its weight is ignored.", n.addr())
		}
		weights[n] = weight
	}
	var nodes []*node
	var slots []int
	var shares []float64
	total := 0.0
	for _, n := range m.primaries() {
		weight, given := weights[n]
		if !given {
			weight = 1
		}
		if n.slots.count() == 0 && !m.useEmpty {
			continue
		}
		nodes = append(nodes, n)
		slots = append(slots, n.slots.count())
		shares = append(shares, weight)
		total += weight
	}
	if !m.unbalanced(slots, shares, total) {
		m.say(warn, "*** No rebalancing needed! All nodes are within the %.2f%% threshold.", m.threshold)
		return nil
	}
	m.say(info, ">>> Rebalancing across %d nodes. Total weight = %.2f", len(nodes), total)
	for _, mv := range balance(slots, shares) {
		some := nodes[mv.from].first(mv.slots)
		if m.simulate {
			m.print("Moving %d slots from %s to %s\n", mv.slots, nodes[mv.from].addr(), nodes[mv.to].addr())
			nodes[mv.from].drop(&some)
			continue
		}
		if err := m.moveSlots(nodes[mv.from], nodes[mv.to], &some); err != nil {
			return err
		}
	}
	if !m.simulate {
		m.conclude()
	}
	return nil
}

func (n *node) drop(some *slotSet) {
	for slot, in := range some {
		n.slots[slot] = n.slots[slot] && !in
	}
}

// unbalanced reports whether any node's slot count is off its weighted share by more than m.threshold percent of that
// count.
func (m *manager) unbalanced(slots []int, weights []float64, total float64) bool {
	for i, n := range slots {
		share := slotCount * weights[i] / max(total, 1e-9)
		off := max(share-float64(n), float64(n)-share)
		if off >= 1 && (n == 0 || 100*off/float64(n) > m.threshold) {
			return true
		}
	}
	return false
}
