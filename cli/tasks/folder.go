package tasks

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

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
		return nil, err
	}
	if err := json.Unmarshal(text, &layout); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return layout, nil
}

// isBackupFolder reports whether name is a folder of --cluster backup.
func isBackupFolder(name string) bool { return exists(filepath.Join(name, layoutFile)) }

// isInBackupFolder reports whether name is the dump of one node in such a folder.
func isInBackupFolder(name string) bool {
	folder := filepath.Dir(name)
	layout, _ := readLayout(folder) // Most folders have no layout file.
	return slices.ContainsFunc(layout, func(n savedNode) bool { return n.findFile(folder) == filepath.Clean(name) })
}

func (w *workspace) openClusterBackup(ctx context.Context, folder, scratch string) (*clusterBackup, error) {
	name := filepath.Join(folder, layoutFile)
	layout, err := readLayout(folder)
	if err != nil {
		return nil, err
	}
	b := &clusterBackup{files: w, name: folder, scratch: scratch, moved: map[keyName]*shardDump{}}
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

func addRange(s *slot.Set, first, last int) (valid bool) {
	if first < 0 || first > last || last >= slot.Count {
		return false
	}
	s.Join(slot.SetOf(slot.Range{First: first, Last: last}))
	return true
}
