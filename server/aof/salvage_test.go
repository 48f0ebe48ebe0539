package aof

import (
	"slices"
	"strings"
	"testing"

	"valkey/frontend/resp"
)

func setOf(key string) string { return string(resp.AppendCommand(nil, "SET", key, "value")) }

// TestSalvageLosesOneCommandToAWrongBit flips each bit of one command and its checksum in the middle of an AOF file.
// Salvage must still find the commands around it.
func TestSalvageLosesOneCommandToAWrongBit(t *testing.T) {
	before, middle := setOf("a"), setOf("b")+"#CK:01234567\r\n"
	for bit := range 8 * len(middle) {
		content := []byte(before + middle + setOf("c") + setOf("d"))
		content[len(before)+bit/8] ^= 1 << (bit % 8)
		var keys []string
		for c := range Salvage(content) {
			if len(c.Argv) == 3 {
				keys = append(keys, string(c.Argv[1]))
			}
		}
		if len(keys) < 3 || keys[0] != "a" || !slices.Equal(keys[len(keys)-2:], []string{"c", "d"}) {
			t.Errorf("%q yields %q", content, keys)
		}
	}
}

func TestHidesWrites(t *testing.T) {
	multi := string(resp.AppendCommand(nil, "MULTI"))
	long := strings.Replace(setOf("a"), "$5", "$500", 1)
	for _, c := range []struct {
		end         string
		torn, hides bool
	}{
		{setOf("a")[:20], true, false},
		{setOf("a") + setOf("b")[:20], true, false},
		{multi + setOf("a") + setOf("b"), true, false},
		{"\x00\x00\x00", true, false},
		{"#TS:1\r\n#CK:01234567\r\n", false, false},
		{long + setOf("b"), true, true},
		{long + "#CK:01234567\r\n", true, true},
		{setOf("a"), false, true},
	} {
		if got := HidesWrites([]byte(c.end), c.torn); got != c.hides {
			t.Errorf("%q, torn %t: %t", c.end, c.torn, got)
		}
	}
}

func FuzzSalvage(f *testing.F) {
	f.Add([]byte(setOf("a") + "#CK:\r\n*9\r\n$" + setOf("b") + "*"))
	f.Fuzz(func(t *testing.T, content []byte) {
		for c := range Salvage(content) {
			if c.Argv != nil && !strings.HasPrefix(string(content[c.Start:]), string(resp.AppendCommand(nil, c.Argv...))) {
				t.Errorf("%q is not at %d", c.Argv, c.Start)
			}
		}
	})
}
