package strings

import (
	"math"
	"math/bits"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/store"
)

// LCS finds the longest common subsequence of two strings.
var LCS = engine.Command{
	Spec: command.Spec{
		Name: "lcs", Group: command.GroupString, Since: "7.0.0",
		Complexity: "O(N*M) for strings of N and M bytes",
		Summary:    "Finds the longest subsequence that two strings have in common.",
		Arity:      -3,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyRange(1, 1, 1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key1", 0),
			command.KeyArg("key2", 0),
			command.Token("len", "LEN").Opt(),
			command.Token("idx", "IDX").Opt(),
			command.Int("min-match-len").Tok("MINMATCHLEN").Opt(),
			command.Token("withmatchlen", "WITHMATCHLEN").Opt(),
		},
	},
	Run: lcs,
}

// lcsOptions holds the options of LCS.
type lcsOptions struct {
	length, matches, matchLengths bool
	// shortest is MINMATCHLEN: shorter matches are left out.
	shortest int64
}

func (o *lcsOptions) parse(c *engine.Call) error {
	for i := 3; i < len(c.Argv); i++ {
		switch {
		case c.Is(i, "idx"):
			o.matches = true
		case c.Is(i, "len"):
			o.length = true
		case c.Is(i, "withmatchlen"):
			o.matchLengths = true
		case c.Is(i, "minmatchlen") && i+1 < len(c.Argv):
			i++
			n, err := c.Int(i)
			if err != nil {
				return err
			}
			o.shortest = n
		default:
			return engine.ErrSyntax
		}
	}
	if o.length && o.matches {
		return errLCSBoth
	}
	return nil
}

func lcs(c *engine.Call) error {
	enA, errA := c.ReadTyped(c.Key(1), store.String)
	enB, errB := c.ReadTyped(c.Key(2), store.String)
	if errA != nil || errB != nil {
		return errLCSType
	}
	var o lcsOptions
	if err := o.parse(c); err != nil {
		return err
	}
	if enA.Exists() {
		// Look the first key up again: reading the second key may have deleted it as expired, which can move the first.
		enA = c.Peek(c.Key(1))
	}
	var scratchA, scratchB [20]byte
	a, b := bytesOf(enA, &scratchA), bytesOf(enB, &scratchB)
	if (len(a)+1)*(len(b)+1) > int(c.Config.ProtoMaxBulkLen)/4 {
		return errLCSMemory
	}
	t := newLCSTable(a, b)
	switch {
	case o.matches:
		t.replyMatches(c.Reply, &o)
	case o.length:
		c.Reply.Int(int64(t.size))
	default:
		c.Reply.Bulk(t.text())
	}
	return nil
}

func bytesOf(en store.Entry, scratch *[20]byte) []byte {
	if !en.Exists() {
		return nil
	}
	return en.Bytes(scratch)
}

// lcsTable is the longest common subsequence of a and b, found by dynamic programming on 64 bytes of b at a time:
// Crochemore et al., "A fast and practical bit-vector algorithm for the longest common subsequence problem", 2001. It
// keeps one bit for each pair of prefixes, which is all that the walk back from the whole strings needs.
type lcsTable struct {
	a, b []byte
	// size is the length of the longest common subsequence.
	size int
	// words is the number of uint64s in one row of level.
	words int
	// level has a row of bits for each prefix of a. Bit j of row i is set if the LCS of a[:i] and b[:j+1] is no longer
	// than the LCS of a[:i] and b[:j].
	level []uint64
}

func newLCSTable(a, b []byte) lcsTable {
	t := lcsTable{a: a, b: b, words: (len(b) + 63) / 64}
	t.level = make([]uint64, (len(a)+1)*t.words)
	above := t.level[:t.words]
	for w := range above {
		above[w] = math.MaxUint64
	}
	var rowOf [1 << 8]uint16
	matches := t.matches(&rowOf)
	for i, c := range a {
		row := t.level[(i+1)*t.words:][:t.words]
		match := matches[int(rowOf[c])*t.words:]
		carry := uint64(0)
		for w, v := range above {
			row[w], carry = bits.Add64(v, v&match[w], carry)
			row[w] |= v &^ match[w]
		}
		above = row
	}
	for _, v := range above {
		t.size += bits.OnesCount64(^v)
	}
	return t
}

// matches returns a bitmap row for each distinct byte of a, marking where that byte occurs in b. It stores each byte's
// row number in rowOf.
func (t *lcsTable) matches(rowOf *[1 << 8]uint16) []uint64 {
	rows := uint16(1) // Row 0 is for the bytes that do not occur in a.
	for _, c := range t.a {
		if rowOf[c] == 0 {
			rowOf[c], rows = rows, rows+1
		}
	}
	matches := make([]uint64, int(rows)*t.words)
	for j, c := range t.b {
		matches[int(rowOf[c])*t.words+j/64] |= 1 << (j % 64)
	}
	return matches
}

// goesUp reports whether the LCS of a[:i] and b[:j] needs the last byte of b[:j], given that the last bytes of the two
// differ. If so, the walk drops a byte of a instead.
func (t *lcsTable) goesUp(i, j int) bool { return t.level[i*t.words+(j-1)/64]>>((j-1)%64)&1 == 0 }

// walk traces the subsequence backwards, and yields the indexes in a and b of each of its bytes, the last byte first.
func (t *lcsTable) walk(yield func(i, j int) bool) {
	for i, j := len(t.a), len(t.b); i > 0 && j > 0; {
		switch {
		case t.a[i-1] == t.b[j-1]:
			i, j = i-1, j-1
			if !yield(i, j) {
				return
			}
		case t.goesUp(i, j):
			i--
		default:
			j--
		}
	}
}

func (t *lcsTable) text() []byte {
	out := make([]byte, t.size)
	n := len(out)
	for i := range t.walk {
		n--
		out[n] = t.a[i]
	}
	return out
}

// replyMatches writes the runs in which the subsequence is contiguous in both strings, from the last to the first.
func (t *lcsTable) replyMatches(w *resp.Writer, o *lcsOptions) {
	w.Map(2)
	w.BulkString("matches")
	mark, n := w.Later(), 0
	var i, j, size int // The current run starts at a[i] and b[j], and grows towards the front.
	end := func() {
		if size > 0 && int64(size) >= o.shortest {
			writeMatch(w, i, j, size, o.matchLengths)
			n++
		}
	}
	for x, y := range t.walk {
		if size > 0 && x == i-1 && y == j-1 {
			size++
		} else {
			end()
			size = 1
		}
		i, j = x, y
	}
	end()
	w.EndArray(mark, n)
	w.BulkString("len")
	w.Int(int64(t.size))
}

func writeMatch(w *resp.Writer, i, j, size int, withLength bool) {
	if withLength {
		w.Array(3)
	} else {
		w.Array(2)
	}
	for _, from := range [...]int{i, j} {
		w.Array(2)
		w.Int(int64(from))
		w.Int(int64(from + size - 1))
	}
	if withLength {
		w.Int(int64(size))
	}
}
