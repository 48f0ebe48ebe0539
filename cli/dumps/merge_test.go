package dumps

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"valkey/store/envelope"
	"valkey/store/rdb"
)

// TestMergeGoesByTheMapsInTheDumps merges two shards' dumps that both contain the key c, so the slot maps in the dumps
// must decide which copy to keep. The keys b, c and a are in the slots 3300, 7365 and 15495.
func TestMergeGoesByTheMapsInTheDumps(t *testing.T) {
	const keeps, gave = "0-8191:owned:1", "0-6999:owned:1 7000-8191:given:2:s2"
	const waits, took = "7000-8191:prepared:2:s1 8192-16383:owned:1", "7000-16383:owned:2"
	for _, c := range []struct {
		low, high string
		want      map[string]byte
	}{
		{keeps, waits, map[string]byte{"b": 1, "c": 1, "a": 2}},
		{gave, took, map[string]byte{"b": 1, "c": 2, "a": 2}},
		{gave, waits, nil},
		{keeps, took, nil},
	} {
		files, folder := quietWorkspace(t), t.TempDir()
		part := func(mark byte, runs string, keys ...string) Fetched {
			var head rdb.Draft
			head.Aux(rdb.AuxSlotMap, "1 s "+runs)
			name := filepath.Join(folder, keys[0])
			writeShardDump(t, name, envelope.None, mark, &head, keys...)
			in, err := files.OpenInput(t.Context(), name, folder)
			must(t, err)
			return Fetched{Input: in}
		}
		file, err := os.Create(filepath.Join(folder, "merged"))
		must(t, err)
		defer file.Close()
		err = files.Merge(t.Context(), []Fetched{part(1, c.low, "b", "c"), part(2, c.high, "a", "c")}, file)
		if c.want == nil {
			if !errors.Is(err, ErrMoved) {
				t.Errorf("%s beside %s: %v", c.low, c.high, err)
			}
			continue
		}
		must(t, err)
		merged, got := &Input{File: file}, map[string]byte{}
		must(t, files.CheckInput(t.Context(), merged))
		must(t, (&Backup{files: files}).walk(t.Context(), &Part{Input: merged}, func(it *rdb.Item) error {
			if it.Kind == rdb.ItemKey {
				got[string(it.Key)] += byte(it.ExpireAt)
			}
			return nil
		}))
		if !maps.Equal(got, c.want) || merged.Functions() != 1 || merged.Head[rdb.AuxSlotMap] != "" {
			t.Errorf("%s beside %s: %v, %d libraries, the head %v", c.low, c.high, got, merged.Functions(), merged.Head)
		}
	}
}
