package tasks

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/internal/slot"
)

// layoutFile lists the nodes in a folder written by `--cluster backup`, whether ours, Valkey's or Redis's.
const layoutFile = "nodes.json"

// savedNode holds the fields that a restore needs of an entry in layoutFile.
type savedNode struct {
	Name      string   `json:"name"`
	Host      string   `json:"host"`
	Port      int      `json:"port"`
	Replicate string   `json:"replicate,omitempty"`
	Slots     [][2]int `json:"slots"`
}

func (n savedNode) file(folder, product string) string {
	return filepath.Join(folder, filepath.Base(fmt.Sprintf("%s-node-%s-%d-%s.rdb", product, n.Host, n.Port, n.Name)))
}

// findFile returns the path of the node's dump in folder, which may be compressed. If none exists, it returns the
// default path.
func (n savedNode) findFile(folder string) string {
	for _, product := range []string{"valkey", "redis"} {
		for _, packed := range []string{"", ".gz", ".zst"} {
			if name := n.file(folder, product) + packed; exists(name) {
				return name
			}
		}
	}
	return n.file(folder, "valkey")
}

func planClusterRestore(ctx context.Context, r *runner, args []string) (_ *plan, err error) {
	if r.opts.restoresKeys() {
		return planKeyRestore(ctx, r, args[0], func(k *keyRestore, ctx context.Context) ([]*shard, error) {
			return k.findInCluster(ctx, r.dir.seed)
		})
	}
	s := &restore{runner: r}
	if err := checkAnswerable(r, args[0]); err != nil {
		return nil, err
	}
	open, beside := r.files.openFleetDump, args[0]
	if info, err := os.Stat(args[0]); err == nil && info.IsDir() {
		open, beside = r.files.openClusterBackup, filepath.Join(args[0], layoutFile)
	}
	if err := s.nameReplaced(beside, ""); err != nil {
		return nil, err
	}
	c, err := findCluster(ctx, r, r.dir.seed, true)
	if err != nil {
		return nil, err
	}
	b, err := open(ctx, args[0], s.scratch)
	if err != nil {
		return nil, err
	}
	if err := b.checkCoverage(c.shards); err != nil {
		return nil, err
	}
	var layout []savedNode
	var keys uint64
	for _, to := range c.shards {
		if to.slots.Empty() {
			continue
		}
		entry := to.saved()
		u := &upload{runner: r, fleet: &to.fleet, replaced: entry.file(s.replaced, "valkey")}
		if u.input, err = b.inputFor(ctx, &to.slots); err != nil {
			return nil, err
		}
		if err := u.prepare(); err != nil {
			return nil, err
		}
		keys += u.input.Keys()
		s.uploads = append(s.uploads, u)
		layout = append(layout, entry)
	}
	if err := s.checkOwnDisk(ctx, 1); err != nil {
		return nil, err
	}
	s.guard("the cluster", c.checkWrites)
	p := s.plan("the cluster", func(ctx context.Context) error {
		if err := writeLayout(s.replaced, layout); err != nil {
			return err
		}
		return s.saveReplaced(ctx)
	})
	p.title = fmt.Sprintf("Restore %s from %s (%s in %s, taken at %s)", report.Count(len(layout), "shard"), args[0],
		report.Count(keys, "key"), report.Count(len(b.dumps), "file"), b.dumps[0].taken())
	planned := c.shards
	p.healthy = func() error { return c.keeps(planned) }
	return p, nil
}

func (s *shard) saved() savedNode {
	n := savedNode{Name: s.name, Host: s.primary.Target.Host, Port: s.primary.Target.Port}
	for _, r := range s.slots.Ranges() {
		n.Slots = append(n.Slots, [2]int{r.First, r.Last})
	}
	return n
}

// keeps is the restore plan's health check. It also fails, with an error that is not retried, if the primaries or their
// slots differ from those in planned.
func (c *cluster) keeps(planned []*shard) error {
	if err := c.healthy(); err != nil {
		return err
	}
	if !slices.EqualFunc(c.shards, planned, func(a, b *shard) bool { return a.name == b.name && a.slots == b.slots }) {
		return retry.Finalf("the cluster's primaries or their slots have changed meanwhile")
	}
	return nil
}

// writeLayout creates folder with a layoutFile, so that the replaced data saved there can be restored in turn.
func writeLayout(folder string, layout []savedNode) error {
	if err := os.Mkdir(folder, 0o700); err != nil {
		return err
	}
	d, err := newDraft(filepath.Join(folder, layoutFile))
	if err != nil {
		return err
	}
	defer d.drop()
	if err := json.NewEncoder(d).Encode(layout); err != nil {
		return err
	}
	return d.install()
}

func readLayout(folder string) (layout []savedNode, err error) {
	name := filepath.Join(folder, layoutFile)
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("%w: name a folder of --cluster backup, or a single server's dump", err)
	}
	if err := json.Unmarshal(text, &layout); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return layout, nil
}

// openFleetDump opens a single dump file as if it were the backup of a cluster with one shard. It refuses a file that
// is part of a cluster's backup folder.
func (w *workspace) openFleetDump(ctx context.Context, name, scratch string) (*clusterBackup, error) {
	folder := filepath.Dir(name)
	layout, _ := readLayout(folder) // Most folders have no layout file.
	if slices.ContainsFunc(layout, func(n savedNode) bool { return n.findFile(folder) == filepath.Clean(name) }) {
		return nil, fmt.Errorf("%s is one shard of a backup, and would empty the others: name its folder", name)
	}
	in, err := w.openWhole(ctx, name, scratch)
	if err != nil {
		return nil, err
	}
	return w.backupOf(ctx, in, scratch)
}

// backupOf wraps one dump as a clusterBackup. The dump owns all slots, unless it contains a slot map.
func (w *workspace) backupOf(ctx context.Context, in *input, scratch string) (*clusterBackup, error) {
	d := &shardDump{input: in}
	addRange(&d.owned, 0, slot.Count-1)
	b := &clusterBackup{files: w, scratch: scratch}
	if err := b.add(ctx, d); err != nil {
		return nil, fmt.Errorf("%s: %w", d.name, err)
	}
	return b, nil
}

func (w *workspace) openClusterBackup(ctx context.Context, folder, scratch string) (*clusterBackup, error) {
	name := filepath.Join(folder, layoutFile)
	layout, err := readLayout(folder)
	if err != nil {
		return nil, err
	}
	b := &clusterBackup{files: w, scratch: scratch, moved: map[keyName]*shardDump{}}
	for _, n := range layout {
		if n.Replicate != "" {
			continue
		}
		d := &shardDump{}
		for _, span := range n.Slots {
			if !addRange(&d.owned, span[0], span[1]) {
				return nil, fmt.Errorf("%s: %v is no range of slots", name, span)
			}
		}
		if d.input, err = w.openInput(ctx, n.findFile(folder), scratch); err != nil {
			return nil, err
		}
		if err := b.add(ctx, d); err != nil {
			return nil, fmt.Errorf("%s: %w", d.name, err)
		}
	}
	if len(b.dumps) == 0 {
		return nil, fmt.Errorf("%s lists no primary", name)
	}
	return b, nil
}

// checkCoverage fails if the backup has keys in slots that no node serves, or if it lacks served slots, which the
// restore would empty. The latter is allowed in a cluster without keys.
func (b *clusterBackup) checkCoverage(shards []*shard) error {
	var served, filled slot.Set
	hasKeys := false
	for _, s := range shards {
		served.Join(&s.slots)
		hasKeys = hasKeys || keysOf(s.primary) > 0
	}
	for _, d := range b.dumps {
		filled.Join(&d.filled)
	}
	if homeless := filled.Without(&served); !homeless.Empty() {
		return fmt.Errorf("the backup has keys in %s that no node serves", report.Count(homeless.Len(), "slot"))
	}
	missing := served.Without(&b.owned)
	if missing.Empty() {
		return nil
	}
	gap := "the backup lacks the slots " + slot.RangesText(missing.Ranges())
	if hasKeys {
		return fmt.Errorf("%s, so only an empty cluster takes it", gap)
	}
	b.files.ui.Caveat("%s", gap)
	return nil
}
