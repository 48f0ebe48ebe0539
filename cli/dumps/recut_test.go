package dumps

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"valkey/internal/slot"
	"valkey/store/envelope"
	"valkey/store/rdb"
)

// writeShardDump writes a dump of string keys. Their expiry times encode mark, to show which file a key came from.
func writeShardDump(t *testing.T, name string, codec envelope.Codec, mark byte, head *rdb.Draft, keys ...string) {
	t.Helper()
	f, err := os.Create(name)
	must(t, err)
	defer f.Close()
	out := rdb.NewSealer(f, rdb.SealOptions{Version: rdb.V80, Checksum: true, Codec: codec})
	head.Function([]byte("#!lua name=shared\n"))
	head.SelectDB(3)
	must(t, out.Begin())
	must(t, out.Seal(head))
	for _, key := range keys {
		must(t, out.Raw(fmt.Appendf(nil, "\xfc%c\x00\x00\x00\x00\x00\x01\x00\x00%c%s\x01v", mark, len(key), key)))
	}
	must(t, out.End())
}

func TestRecutTakesEachKeyOnce(t *testing.T) {
	// The slots are 3300 for b, 7365 for c, 11298 for d, and 15495 for a. b was migrating, and c was being copied.
	folder := filepath.Join(t.TempDir(), "backup")
	layout := []SavedNode{{Name: "low", Slots: [][2]int{{0, 8191}}}, {Name: "high", Slots: [][2]int{{8192, 16383}}}}
	must(t, WriteLayout(folder, layout))
	var importing rdb.Draft
	importing.SlotImport(rdb.SlotImport{Name: strings.Repeat("1", 40), Ranges: []slot.Range{{First: 7365, Last: 7365}}})
	writeShardDump(t, layout[0].File(folder, "valkey"), envelope.LZ4, 1, &rdb.Draft{}, "b", "c")
	writeShardDump(t, layout[1].File(folder, "redis"), envelope.None, 2, &importing, "a", "b", "c", "{c}deleted", "d")
	b, err := quietWorkspace(t).openFolder(t.Context(), folder, folder)
	must(t, err)
	for slots, want := range map[slot.Range]map[string]byte{
		{First: 0, Last: 16383}:    {"a": 2, "b": 2, "c": 1, "d": 2},
		{First: 0, Last: 8191}:     {"b": 2, "c": 1},
		{First: 8192, Last: 16383}: {"a": 2, "d": 2},
		{First: 7000, Last: 12000}: {"c": 1, "d": 2},
		{First: 0, Last: 0}:        {},
	} {
		in, err := b.inputFor(t.Context(), slot.SetOf(slots))
		must(t, err)
		got := map[string]byte{}
		must(t, b.walk(t.Context(), &Part{Input: in}, func(it *rdb.Item) error {
			if it.Kind == rdb.ItemKey && it.DB == 3 {
				got[string(it.Key)] += byte(it.ExpireAt)
			}
			return nil
		}))
		if !maps.Equal(got, want) || in.Functions() != 1 {
			t.Errorf("the slots %v get %v and %d libraries", slots, got, in.Functions())
		}
	}
}
