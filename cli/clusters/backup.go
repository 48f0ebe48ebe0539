package clusters

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/dumps"
	"valkey/cli/options"
	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// draftSuffix is appended to the names of a backup's files until all are complete, so that a failure leaves an earlier
// backup intact.
const draftSuffix = ".partial"

// standIn saves a replica's dump in place of each unreachable primary, and marks that replica as the primary in
// m.nodes. It picks the replica with the highest offset. A replica without keys may have lost them, and does not
// qualify.
func (m *manager) standIn(folder string) (done []*node) {
	best, furthest := map[string]*node{}, map[string]int64{}
	for _, n := range m.nodes {
		if n.isPrimary() || m.find(n.primary) != nil {
			continue
		}
		v, _ := n.try("INFO") // A node that does not answer counts as having no keys.
		var offset int64
		_, _ = fmt.Sscan(infoField(v, "slave_repl_offset"), &offset) // A missing offset stays 0, so the node ranks last.
		if strings.Contains(v.Str, ":keys=") && offset >= furthest[n.primary] {
			best[n.primary], furthest[n.primary] = n, offset
		}
	}
	for _, n := range m.nodes {
		if best[n.primary] != n {
			continue
		}
		if err := m.save(n, folder); err != nil { // A Valkey replica refuses a dump while its primary is down.
			m.say(warn, "[WARNING] The replica %s cannot stand in for its primary. %v", n.addr(), err)
			continue
		}
		m.say(warn, "[WARNING] The replica %s stands in for its primary, and may lack the latest writes.", n.addr())
		n.slots, n.primary = n.served, ""
		n.flags = "master"
		done = append(done, n)
	}
	return done
}

// coversMore reports whether an earlier backup's nodes.json covers more slots than the given number.
func coversMore(folder string, slots int) bool {
	earlier, err := dumps.ReadLayout(folder)
	if err != nil {
		return false
	}
	for _, n := range earlier {
		slots -= n.Count
	}
	return slots < 0
}

func (n *node) dumpFile(folder string) string {
	return dumps.SavedNode{Name: n.id, Host: n.host, Port: n.port}.File(folder, "valkey")
}

// save writes n's dump into folder, under its draft name.
func (m *manager) save(n *node, folder string) error {
	m.say(info, ">>> Node %s -> Saving RDB...", n.addr())
	t := m.target
	t.Socket = ""
	t.Host, t.Port = n.host, n.port
	return m.Save(t, n.dumpFile(folder)+draftSuffix, !n.isPrimary())
}

// shardSlots returns the slots of n's shard, as n itself sees them.
func (n *node) shardSlots() string {
	if n.isPrimary() {
		return n.slots.String()
	}
	return n.served.String()
}

// arrivals returns a fingerprint that changes whenever keys move to n from another node, by MIGRATE or by atomic slot
// migration. It is empty if n reports neither, and then only n's slots can reveal a move.
func (n *node) arrivals() string {
	stats, _ := n.try("INFO", "commandstats")
	text, _, _ := strings.Cut(infoField(stats, "cmdstat_restore-asking"), ",")
	moves, _ := n.migrations()
	for _, move := range moves {
		if move["operation"] == "IMPORT" && move["state"] == "success" {
			return text + move["name"] // The most recent migration is listed first.
		}
	}
	return text
}

// wantUnmoved fails if keys have moved between shards since the nodes were loaded. The shards are saved one after the
// other, so a key that moves to a shard that has been saved is in no file.
func (m *manager) wantUnmoved(arrivals map[*node]string) error {
	var silent []string
	for _, n := range m.primaries() {
		now := *n
		if now.look() != nil {
			silent = append(silent, n.addr())
		} else if now.shardSlots() != n.shardSlots() || n.arrivals() != arrivals[n] {
			return options.Sayf("[ERR] Slots or keys have moved to or from %s during the backup, which would lack some. "+
				"Nothing was saved: repeat it when no slots move.", n.addr())
		}
	}
	if len(silent) > 1 { // A move involves two nodes, so one silent node cannot hide it.
		return options.Sayf("[ERR] %s no longer answer, so slots may have moved unseen. Nothing was saved.",
			strings.Join(silent, " and "))
	}
	return nil
}

// backup saves a dump of every primary, and the cluster's layout, into a folder.
func (m *manager) backup(args []string) error {
	if err := m.load(args[0]); err != nil {
		return err
	}
	folder, arrivals := args[1], map[*node]string{}
	for _, n := range m.nodes {
		arrivals[n] = n.arrivals()
	}
	defer func() {
		for _, n := range m.nodes {
			// Drafts remain only after a failure.
			_ = datafile.Remove(vfs.OS{}, n.dumpFile(folder)+draftSuffix, datafile.Temporary)
		}
	}()
	sound := m.inspect(true)
	standIns := m.standIn(folder)
	gaps := m.uncovered()
	if len(gaps) > 0 && coversMore(folder, slotCount-len(gaps)) {
		return options.Sayf("[ERR] No node has the data of %d slots, and the backup in %s has more: choose another folder.",
			len(gaps), folder)
	}
	for _, n := range m.primaries() {
		if slices.Contains(standIns, n) {
			continue
		}
		if err := m.save(n, folder); err != nil {
			return err
		}
	}
	if err := m.wantUnmoved(arrivals); err != nil {
		return err
	}
	if err := m.installBackup(folder); err != nil {
		return options.Sayf("[ERR] The configuration cannot be saved: %s", client.Explain(err))
	}
	if lacking := slices.DeleteFunc(gaps, func(s int) bool { return !m.nodes[0].assigned[s] }); len(lacking) > 0 {
		return options.Sayf("[ERR] The backup in %s lacks %d slots, whose shards cannot be reached. It has the others.",
			folder, len(lacking))
	}
	if !sound {
		m.say(warn, "[WARNING] The cluster has problems; the backup has them, too.")
	}
	m.say(good, "[OK] Backup created into: %s", folder)
	return nil
}

// installBackup renames the drafts to their final names, and writes dumps.LayoutFile.
func (m *manager) installBackup(folder string) error {
	list := make([]dumps.SavedNode, len(m.nodes))
	for i, n := range m.nodes {
		list[i] = dumps.SavedNode{
			Name: n.id, Host: n.host, Port: n.port, Slots: append([][2]int{}, n.slots.ranges()...), Count: n.slots.count(),
			Flags: n.flags, Epoch: options.Atoi(n.epoch),
		}
		if !n.isPrimary() {
			list[i].Replicate = &n.primary
			continue
		}
		dump := n.dumpFile(folder)
		if err := datafile.Rename(vfs.OS{}, dump+draftSuffix, dump, datafile.Ordered); err != nil {
			return err
		}
	}
	file := filepath.Join(folder, dumps.LayoutFile)
	m.say(info, "Saving cluster configuration to: %s", file)
	text, err := json.MarshalIndent(list, "", "  ")
	if err != nil {
		return err
	}
	return datafile.Write(vfs.OS{}, file, append(text, '\n'), 0o644, datafile.Ordered)
}
