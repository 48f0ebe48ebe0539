package clusters

import (
	"slices"
	"strconv"
	"strings"

	"valkey/cli/options"
	"valkey/frontend/resp"
)

// valueReaders maps each type to the command that reads a whole value, with "" in place of the key. DUMP payloads
// cannot be compared for these types, since equal values differ under different encodings. If the order of elements is
// meaningless, unordered is the number of reply strings per element; otherwise it is 0.
var valueReaders = map[string]struct {
	command   []string
	unordered int
}{
	"string": {[]string{"GET", ""}, 0},
	"list":   {[]string{"LRANGE", "", "0", "-1"}, 0},
	"set":    {[]string{"SMEMBERS", ""}, 1},
	"hash":   {[]string{"HGETALL", ""}, 2},
	"zset":   {[]string{"ZRANGE", "", "0", "-1", "WITHSCORES"}, 0},
	"stream": {[]string{"XRANGE", "", "-", "+"}, 0},
}

// wantEqualDuplicates fails if any of keys exists on both from and to with different values. The database db must
// already be selected on from.
func wantEqualDuplicates(from, to *node, db string, keys []resp.Value) error {
	if _, err := to.do("SELECT", db); err != nil {
		return err
	}
	var different []string
	for _, key := range keys {
		ours, err := from.valueOf(key.Str)
		if err != nil {
			return err
		}
		if ours == nil { // The key has already moved.
			continue
		}
		theirs, err := to.valueOf(key.Str)
		if err != nil {
			return err
		}
		if theirs != nil && !slices.Equal(ours, theirs) {
			different = append(different, strconv.Quote(key.Str))
		}
	}
	if len(different) > 0 {
		return options.Sayf("*** These keys have different values on %s and %s: %s\n"+
			"Delete the wrong copies, or use --cluster-replace to keep those of %[1]s.",
			from.addr(), to.addr(), strings.Join(different, ", "))
	}
	_, err := to.do("SELECT", "0")
	return err
}

// valueOf returns the type and content of a key in an open slot, in a form that can be compared; nil if the node lacks
// the key.
func (n *node) valueOf(key string) ([]string, error) {
	kind, err := n.asking("TYPE", key)
	if refusedWith(kind, "ASK ") || err == nil && kind.Str == "none" {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	reader, known := valueReaders[kind.Str]
	command := []string{"DUMP", key}
	if known {
		command = slices.Concat(reader.command[:1], []string{key}, reader.command[2:])
	}
	v, err := n.asking(command...)
	texts := appendTexts(nil, v)
	if reader.unordered > 0 {
		elements := slices.SortedFunc(slices.Chunk(texts, reader.unordered), slices.Compare)
		texts = slices.Concat(elements...)
	}
	return append(texts, kind.Str), err
}

// asking sends ASKING and then the command, so that n serves it even for a slot that it is only importing.
func (n *node) asking(args ...string) (resp.Value, error) {
	if v, err := n.do("ASKING"); err != nil {
		return v, err
	}
	return n.do(args...)
}

func appendTexts(texts []string, v resp.Value) []string {
	if len(v.Elems) == 0 {
		return append(texts, v.Str)
	}
	for _, e := range v.Elems {
		texts = appendTexts(texts, e)
	}
	return texts
}
