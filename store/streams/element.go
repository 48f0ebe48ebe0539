package streams

import (
	"encoding/binary"
	"errors"
	"math"

	"valkey/store"
	"valkey/store/packed"
	"valkey/store/spine"
)

// The tags of a stream's store.Elements. Elements come in this order, except that each group is followed by its
// consumers.
const (
	// tagNode is a node: Key is its ID, Value its listpack, and Total the listpack's element count, or 0 if unknown.
	tagNode = iota
	// tagState is the stream's metadata: Value holds its length, the number of entries ever added, and the last, first and
	// highest deleted IDs. Num is numUnknown if the file's format lacks the added count and the first ID.
	tagState
	// tagGroup is a consumer group: Key is its name, and Value its last ID and its count of entries read. Num is
	// numUnknown if the file's format lacks that count.
	tagGroup
	// tagConsumer is a consumer with some of its pending entries: Key is its name; Value holds its seen and active times,
	// the length of the group's name, that name, and the entries. Num is how many of its entries were in earlier elements.
	tagConsumer
	// tagRest is a piece of the data that follows the nodes in an RDB file. Only snapshots emit it. Value holds the bytes
	// of a [recorder].
	tagRest
	// tagWindow is the deduplication Window: Value has its two numbers, encoded like an ID. Like tagMessage, it comes
	// only from files and from the special XACK commands of note.go, never from Walk.
	tagWindow
	// tagMessage is a message remembered for deduplication: Key is its producer; Value is its entry's ID, then its name.
	tagMessage
)

const (
	stateBytes    = 16 + 3*idBytes
	groupTail     = idBytes + 8
	consumerHead  = 8 + 8 + 4
	pendingBytes  = idBytes + 8 + 8
	pendingOfOne  = 64 // most pending entries in one tagConsumer element
	numUnknown    = 1
	nodeEntriesUp = 1 // least cost of a node in Walk's element budget, even if the node is empty
)

var (
	errNodeOrder    = errors.New("two nodes of a stream have one ID")
	errLength       = errors.New("a stream tells another length than that of its nodes")
	errLast         = errors.New("the last ID of a stream is below its nodes")
	errGroupTwice   = errors.New("two groups of a stream have one name")
	errConsumer     = errors.New("Duplicate stream consumer detected") //nolint:staticcheck // Valkey's words
	errPendingTwice = errors.New("an entry is pending twice in a group")
)

// stateElement is an element of tagState.
func stateElement(length, added uint64, last, first, deleted ID) store.Element {
	b := make([]byte, 0, stateBytes)
	b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, length), added)
	return store.Element{Tag: tagState, Value: deleted.appendBinary(first.appendBinary(last.appendBinary(b)))}
}

func readState(b []byte) (length, added uint64, last, first, deleted ID) {
	return binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:]),
		readID(b[16:]), readID(b[16+idBytes:]), readID(b[16+2*idBytes:])
}

func groupElement(name []byte, last ID, read int64) store.Element {
	b := last.appendBinary(make([]byte, 0, groupTail))
	return store.Element{Tag: tagGroup, Key: name, Value: binary.BigEndian.AppendUint64(b, uint64(read))}
}

// consumerElement returns a tagConsumer element to which the caller appends pending entries. The consumer has total
// entries, and earlier elements held the first `before` of them.
func consumerElement(group, name []byte, seen, active int64, before, total int) store.Element {
	b := make([]byte, 0, consumerHead+len(group)+min(total-before, pendingOfOne)*pendingBytes)
	b = binary.BigEndian.AppendUint64(b, uint64(seen))
	b = binary.BigEndian.AppendUint64(b, uint64(active))
	b = append(binary.BigEndian.AppendUint32(b, uint32(len(group))), group...)
	return store.Element{Tag: tagConsumer, Key: name, Value: b, Num: int64(before)}
}

func appendPending(b []byte, p *Pending) []byte {
	b = binary.BigEndian.AppendUint64(p.ID.appendBinary(b), uint64(p.At))
	return binary.BigEndian.AppendUint64(b, uint64(p.Count))
}

// readConsumer decodes the Value of a tagConsumer element.
func readConsumer(b []byte) (seen, active int64, group, pending []byte) {
	seen, active = int64(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[8:]))
	b, n := b[consumerHead:], binary.BigEndian.Uint32(b[16:])
	return seen, active, b[:n], b[n:]
}

func readPending(b []byte) Pending {
	return Pending{
		ID: readID(b), At: int64(binary.BigEndian.Uint64(b[idBytes:])), Count: int64(binary.BigEndian.Uint64(b[idBytes+8:])),
	}
}

// Walk emits the nodes, the state, and each group with its consumers. Up to the first group, the cursor is the number
// of elements emitted; see walkGroups for later cursors.
func (Kind) Walk(v store.Value, at uint64, n int, each func(store.Element)) uint64 {
	s, place := Of(v), int(at)
	nodes := s.Nodes()
	if place < nodes {
		var moved int
		if moved, n = s.walkNodes(place, n, v.Env, each); n <= 0 {
			return at + uint64(moved)
		}
		place += moved
	}
	if place == nodes {
		r := s.root()
		each(stateElement(r.length, r.added, r.last, r.first, r.deleted))
		place++
		n--
	}
	next, more := s.walkGroups(place-nodes-1, n, each)
	if !more {
		return 0
	}
	return uint64(nodes + 1 + next)
}

// walkGroups emits groups and consumers starting at cursor from, until the budget n is spent. So that a call can resume
// without counting, the cursor is a mixed-radix number of three digits: the group; 0 for the group itself, or 1 + the
// consumer's index; and the index of the element within that consumer.
func (s Stream) walkGroups(from, n int, each func(store.Element)) (next int, more bool) {
	groups := s.Groups()
	if groups == 0 {
		return 0, false
	}
	for i, rest := from%groups, from/groups; i < groups; i, rest = i+1, 0 {
		g := s.GroupAt(i)
		rows := 1 + g.Consumers()
		for j, part := rest%rows, rest/rows; j < rows; {
			if rest = j + rows*part; n <= 0 && rest < math.MaxInt/2/groups {
				return i + groups*rest, true
			}
			n--
			if j == 0 {
				each(groupElement(g.Name(), g.LastID(), g.Read()))
				j++
				continue
			}
			c := g.ConsumerAt(j - 1)
			e := c.element(part * pendingOfOne)
			each(e)
			n -= len(e.Value) / pendingBytes
			part++
			if part*pendingOfOne > c.Pending() {
				j, part = j+1, 0
			}
		}
	}
	return 0, false
}

// walkNodes emits nodes starting at index from, until they total n entries. It returns how many nodes it emitted, and
// what is left of n.
func (s Stream) walkNodes(from, n int, env *store.Env, each func(store.Element)) (moved, left int) {
	sp, b := s.spine(), env.Scratch
	env.Scratch = nil // The callback each may use Scratch too.
	defer func() { env.Scratch = b }()
	for at, ok := sp.Nth(from), true; ok && n > 0; at, ok = sp.Next(at) {
		run := sp.Run(at)
		h := readHead(run)
		b = packed.AppendListpack(nodeID(&sp, at).appendBinary(b[:0]), run, sp.Count(at))
		each(store.Element{Tag: tagNode, Key: b[:idBytes], Value: b[idBytes:], Total: int32(sp.Count(at))})
		moved++
		n -= max(h.live+h.dead, nodeEntriesUp)
	}
	return moved, n
}

// element returns a tagConsumer element with up to pendingOfOne of c's pending entries, starting at index from.
func (c Consumer) element(from int) store.Element {
	e := consumerElement(c.g.Name(), c.Name(), c.Seen(), c.Active(), from, c.Pending())
	own, left := c.queue(), pendingOfOne
	own.eachFrom(from, func(p Pending) bool {
		e.Value = appendPending(e.Value, &p)
		left--
		return left > 0
	})
	return e
}

// Add adds an element that was read. Its structure has been validated, but Add fails if it contradicts earlier
// elements.
func (Kind) Add(ed *store.Edit, e store.Element) error {
	s := Open(ed)
	switch e.Tag {
	case tagNode:
		return s.addNode(readID(e.Key), e.Value, int(e.Total))
	case tagState:
		return s.setState(e)
	case tagGroup:
		last, read := readID(e.Value), int64(binary.BigEndian.Uint64(e.Value[idBytes:]))
		if e.Num == numUnknown {
			read = s.ReadUpTo(last)
		}
		if _, ok := s.CreateGroup(e.Key, last, read); !ok {
			return errGroupTwice
		}
		return nil
	case tagWindow:
		s.SetWindow(windowOf(&e))
		return nil
	case tagMessage:
		s.Remember(e.Key, e.Value[idBytes:], readID(e.Value), ed.Value().Now)
		return nil
	}
	return s.addConsumer(e)
}

// addNode inserts a node that was read at its position by ID, which is usually the end.
func (s Stream) addNode(id ID, listpack []byte, count int) error {
	defer s.measure(s.a.Used())
	sp, run := s.spine(), packed.Run(listpack)
	place := sp.End()
	if n, ok := sp.Search(id.words()); ok {
		if nodeID(&sp, n) == id {
			return errNodeOrder
		}
		place = spine.After(n)
	} else if sp.Nodes() > 0 {
		place = sp.First()
	}
	if count == 0 {
		count = elements(run)
	}
	sp.Insert(place, run, count, false, id.words())
	r := s.root()
	r.length += uint64(readHead(run).live)
	if id.Compare(r.last) > 0 {
		r.last = id
	}
	return nil
}

// elements counts the packed elements in run.
func elements(run []byte) (n int) {
	for ; len(run) > 0; run = run[packed.Size(run):] {
		n++
	}
	return n
}

func (s Stream) setState(e store.Element) error {
	r := s.root()
	length, added, last, first, deleted := readState(e.Value)
	if length != r.length {
		return errLength
	}
	if !s.setLast(last) {
		return errLast
	}
	r.added = added
	r.first = first
	r.deleted = deleted
	if e.Num == numUnknown {
		r.added = length
		s.findFirst()
	}
	return nil
}

func (s Stream) addConsumer(e store.Element) error {
	seen, active, group, pending := readConsumer(e.Value)
	g, _ := s.Group(group)
	c, ok := g.Consumer(e.Key)
	if e.Num == 0 {
		if c, ok = g.CreateConsumer(e.Key, seen); !ok {
			return errConsumer
		}
		c.SetActive(active)
	} else if !ok {
		return errConsumer
	}
	for ; len(pending) > 0; pending = pending[pendingBytes:] {
		if again := c.Deliver(readPending(pending)); again {
			return errPendingTwice
		}
	}
	return nil
}
