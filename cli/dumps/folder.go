package dumps

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"valkey/internal/slot"
)

// LayoutFile lists the nodes in a folder written by `--cluster backup`, whether ours, Valkey's or Redis's.
const LayoutFile = "nodes.json"

// SavedNode is one node's entry in a backup's nodes.json.
type SavedNode struct {
	Name      string   `json:"name"`
	Host      string   `json:"host"`
	Port      int      `json:"port"`
	Replicate *string  `json:"replicate"`
	Slots     [][2]int `json:"slots"`
	Count     int      `json:"slots_count"`
	Flags     string   `json:"flags"`
	Epoch     int      `json:"current_epoch"`
}

// File returns the path of the node's dump in folder. product is valkey or redis.
func (n SavedNode) File(folder, product string) string {
	return filepath.Join(folder, filepath.Base(fmt.Sprintf("%s-node-%s-%d-%s.rdb", product, n.Host, n.Port, n.Name)))
}

// findFile returns the path of the node's dump in folder, which may be compressed. If none exists, it returns the
// default path.
func (n SavedNode) findFile(folder string) string {
	for _, product := range []string{"valkey", "redis"} {
		for _, packed := range []string{"", ".gz", ".zst"} {
			if name := n.File(folder, product) + packed; Exists(name) {
				return name
			}
		}
	}
	return n.File(folder, "valkey")
}

// WriteLayout creates folder with a LayoutFile, so that the replaced data saved there can be restored in turn.
func WriteLayout(folder string, layout []SavedNode) error {
	if err := os.Mkdir(folder, 0o700); err != nil {
		return err
	}
	d, err := NewDraft(filepath.Join(folder, LayoutFile))
	if err != nil {
		return err
	}
	defer d.Drop()
	if err := json.NewEncoder(d).Encode(layout); err != nil {
		return err
	}
	return d.Install()
}

// ReadLayout returns the nodes of the backup in folder.
func ReadLayout(folder string) (layout []SavedNode, err error) {
	name := filepath.Join(folder, LayoutFile)
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &layout); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return layout, nil
}

// IsBackupFolder reports whether name is a folder of --cluster backup.
func IsBackupFolder(name string) bool { return Exists(filepath.Join(name, LayoutFile)) }

// IsInBackupFolder reports whether name is the dump of one node in such a folder.
func IsInBackupFolder(name string) bool {
	folder := filepath.Dir(name)
	layout, _ := ReadLayout(folder) // Most folders have no layout file.
	return slices.ContainsFunc(layout, func(n SavedNode) bool { return n.findFile(folder) == filepath.Clean(name) })
}

func (w *Workspace) openFolder(ctx context.Context, folder, scratch string) (*Backup, error) {
	name := filepath.Join(folder, LayoutFile)
	layout, err := ReadLayout(folder)
	if err != nil {
		return nil, err
	}
	b := &Backup{files: w, Name: folder, scratch: scratch, moved: map[keyName]*Part{}}
	for _, n := range layout {
		if n.Replicate != nil && *n.Replicate != "" {
			continue
		}
		d := &Part{}
		for _, span := range n.Slots {
			if !addRange(&d.owned, span[0], span[1]) {
				return nil, fmt.Errorf("%s: %v is no range of slots", name, span)
			}
		}
		if d.Input, err = w.OpenInput(ctx, n.findFile(folder), scratch); err != nil {
			return nil, err
		}
		if err := b.add(ctx, d); err != nil {
			return nil, fmt.Errorf("%s: %w", d.Name, err)
		}
	}
	if len(b.Parts) == 0 {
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
