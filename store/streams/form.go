package streams

import (
	"encoding/binary"
	"slices"

	"valkey/store"
	"valkey/store/packed"
)

// The RDB type bytes of streams, named after the Redis version that introduced each. Only form72, which Valkey also
// uses, is written.
const (
	form5  = 15
	form70 = 19
	form72 = 21
	form86 = 26
	form88 = 27
)

var forms = []store.Form{
	{Code: form72, Write: write, Head: writeHead, Part: writePart, Read: reader(form72),
		Extra: writeExtra, ReadExtra: readExtra},
	{Code: form70, Read: reader(form70)},
	{Code: form5, Read: reader(form5)},
	{Code: form86, Redis: true, Read: reader(form86)},
	{Code: form88, Redis: true, Read: reader(form88)},
}

// Forms returns the RDB encoding that is written, followed by those that are only read.
func (Kind) Forms() []store.Form { return forms }

func reader(form byte) func(store.PartReader, func(store.Element) error) error {
	return func(r store.PartReader, add func(store.Element) error) error { return read(r, form, add) }
}

// Form returns the RDB encoding of Redis 7.2 (form72), for every value and RDB version.
func (Kind) Form(store.Value, int) store.Form { return forms[0] }

func write(w store.PartWriter, v store.Value) {
	writeHead(w, v)
	s := Of(v)
	sp := s.spine()
	for n, ok := sp.First(), sp.Nodes() > 0; ok; n, ok = sp.Next(n) {
		v.Scratch = nodeID(&sp, n).appendBinary(v.Scratch[:0])
		w.Text(v.Scratch)
		w.Listpack(sp.Run(n), sp.Count(n))
	}
	s.writeRest(w, func(q queue) {
		for n, ok := q.First(), true; ok; n, ok = q.Next(n) {
			q.writeRun(w, nodeID(&q.Spine, n), q.Run(n))
		}
	})
}

func writeHead(w store.PartWriter, v store.Value) { w.Count(Of(v).Nodes()) }

// writePart writes a node, or a part of what follows the nodes.
func writePart(w store.PartWriter, e *store.Element) {
	if e.Tag == tagRest {
		replay(e.Value, w)
		return
	}
	w.Text(e.Key)
	w.Text(e.Value)
}

// writeRest writes all that follows the nodes: the metadata and the groups. It calls entries to write the content of
// each non-empty pending queue.
func (s Stream) writeRest(w store.PartWriter, entries func(queue)) {
	r := s.root()
	w.Count(int(r.length))
	for _, id := range [...]ID{r.last, r.first, r.deleted} {
		w.Number(id.Ms)
		w.Number(id.Seq)
	}
	w.Number(r.added)
	w.Count(s.Groups())
	for g := range s.EachGroup {
		g.write(w, entries)
	}
}

func (g Group) write(w store.PartWriter, entries func(queue)) {
	pending := func(q queue) {
		w.Count(q.Len())
		if q.Len() > 0 {
			entries(q)
		}
	}
	w.Text(g.Name())
	w.Number(g.LastID().Ms)
	w.Number(g.LastID().Seq)
	w.Number(uint64(g.Read()))
	pending(g.queue())
	w.Count(g.Consumers())
	for c := range g.EachConsumer {
		w.Text(c.Name())
		w.Word(uint64(c.Seen()))
		w.Word(uint64(c.Active()))
		pending(c.queue())
	}
}

// writeRun writes the pending entries that are packed in run; for a consumer's queue, it writes only their IDs.
func (q *queue) writeRun(w store.PartWriter, base ID, run []byte) {
	b := make([]byte, 0, idBytes+8)
	for len(run) > 0 {
		var p Pending
		p, run = readEntry(run, base)
		if q.ofConsumer {
			w.Raw(p.ID.appendBinary(b))
			continue
		}
		w.Raw(binary.LittleEndian.AppendUint64(p.ID.appendBinary(b), uint64(p.At)))
		w.Number(uint64(p.Count))
	}
}

func read(r store.PartReader, form byte, add func(store.Element) error) error {
	n, err := r.Count()
	for ; n > 0 && err == nil; n-- {
		err = readNode(r, add)
	}
	if err != nil {
		return err
	}
	var numbers [8]uint64 // length, last ID, first ID, highest deleted ID, entries added
	known := numbers[:]
	if form == form5 {
		known = numbers[:3]
	}
	if err := readNumbers(r, known); err != nil {
		return err
	}
	id := func(i int) ID { return ID{numbers[i], numbers[i+1]} }
	e := stateElement(numbers[0], numbers[7], id(1), id(3), id(5))
	if form == form5 {
		e.Num = numUnknown
	}
	if err := add(e); err != nil {
		return err
	}
	for n, err = r.Count(); n > 0 && err == nil; n-- {
		err = readGroup(r, form, add)
	}
	if err == nil && form >= form86 {
		err = readDedup(r, add)
	}
	return err
}

// readDedup reads the state of idempotent XADD: the deduplication window, the producers with their messages, and two
// statistics that are not kept.
func readDedup(r store.PartReader, add func(store.Element) error) error {
	var numbers [3]uint64 // seconds, messages, producers
	if err := readNumbers(r, numbers[:]); err != nil {
		return err
	}
	window, ok := windowElement(numbers[0], numbers[1])
	if !ok {
		return r.Corrupt("a window for repeated messages that cannot be")
	}
	err := add(window)
	for n := numbers[2]; n > 0 && err == nil; n-- {
		err = readProducer(r, add)
	}
	if err != nil {
		return err
	}
	return readNumbers(r, numbers[:2])
}

func readProducer(r store.PartReader, add func(store.Element) error) error {
	name, err := r.Text()
	if err != nil {
		return err
	}
	n, err := r.Count()
	for ; n > 0 && err == nil; n-- {
		var message []byte
		var id [2]uint64
		if message, err = r.Text(); err == nil {
			err = readNumbers(r, id[:])
		}
		if err == nil {
			err = add(messageElement(name, message, ID{id[0], id[1]}))
		}
	}
	return err
}

func readNumbers(r store.PartReader, to []uint64) (err error) {
	for i := range to {
		if to[i], err = r.Number(); err != nil {
			return err
		}
	}
	return nil
}

func readNode(r store.PartReader, add func(store.Element) error) error {
	id, err := r.Text()
	if err != nil {
		return err
	}
	if len(id) != idBytes {
		return r.Corrupt("the ID of a stream's node has another length")
	}
	listpack, err := r.Text()
	if err != nil {
		return err
	}
	count, why := packed.CheckListpack(listpack)
	if why != "" {
		return r.Corrupt(why)
	}
	if !sound(packed.Run(listpack)) {
		return r.Corrupt("a stream's node with entries that cannot be")
	}
	return add(store.Element{Tag: tagNode, Key: id, Value: listpack, Total: int32(count)})
}

func readGroup(r store.PartReader, form byte, add func(store.Element) error) error {
	name, err := r.Text()
	if err != nil {
		return err
	}
	var numbers [3]uint64 // last ID, entries read
	known := numbers[:]
	if form == form5 {
		known = numbers[:2]
	}
	if err := readNumbers(r, known); err != nil {
		return err
	}
	e := groupElement(name, ID{numbers[0], numbers[1]}, int64(numbers[2]))
	if form == form5 {
		e.Num = numUnknown
	}
	if err := add(e); err != nil {
		return err
	}
	list, err := readPendings(r)
	if err != nil {
		return err
	}
	n, err := r.Count()
	for ; n > 0 && err == nil; n-- {
		err = list.readConsumer(r, form, name, add)
	}
	if err == nil && form == form88 {
		err = list.readReleased(r, name, add)
	}
	if err == nil && list.owned != len(list.all) {
		err = r.Corrupt("an entry is pending for no consumer")
	}
	return err
}

// pendings holds a group's pending entries during loading, while its consumers are read and claim them.
type pendings struct {
	// all is sorted by ID. Each entry's consumer field holds unowned, ofConsumer or ofReleased.
	all   []Pending
	owned int

	// hasReleased and the two times below describe the placeholder consumer ReleasedName. The reader of Redis 8.8's format
	// emits that consumer last, once the entries that XNACK has released are known.
	hasReleased                  bool
	releasedSeen, releasedActive int64
}

// The ownership marks of a pending entry during loading.
const (
	unowned = iota
	ofConsumer
	ofReleased
)

func readPendings(r store.PartReader) (l pendings, err error) {
	n, err := r.Count()
	for ; n > 0 && err == nil; n-- {
		var b []byte
		if b, err = r.Raw(idBytes + 8); err != nil {
			break
		}
		p := Pending{ID: readID(b), At: int64(binary.LittleEndian.Uint64(b[idBytes:]))}
		var count uint64
		count, err = r.Number()
		p.Count = int64(count)
		if len(l.all) == cap(l.all) { // The count is untrusted, so the slice at most doubles at a time.
			l.all = slices.Grow(l.all, min(n, max(len(l.all), pendingOfOne)))
		}
		l.all = append(l.all, p)
	}
	if err != nil {
		return l, err
	}
	byID := func(a, b Pending) int { return a.ID.Compare(b.ID) }
	if !slices.IsSortedFunc(l.all, byID) {
		slices.SortFunc(l.all, byID)
	}
	for i := 1; i < len(l.all); i++ {
		if l.all[i].ID == l.all[i-1].ID {
			return l, r.Corrupt(errPendingTwice.Error())
		}
	}
	return l, nil
}

// readConsumer reads a consumer and emits it.
func (l *pendings) readConsumer(r store.PartReader, form byte, group []byte, add func(store.Element) error) error {
	name, err := r.Text()
	if err != nil {
		return err
	}
	times := 2 * 8
	if form < form72 {
		times = 8
	}
	b, err := r.Raw(times)
	if err != nil {
		return err
	}
	seen := int64(binary.LittleEndian.Uint64(b))
	// Older forms have no active time, so the seen time stands in for it.
	active := int64(binary.LittleEndian.Uint64(b[times-8:]))
	if form == form88 && string(name) == ReleasedName {
		l.hasReleased = true
		l.releasedSeen = seen
		l.releasedActive = active
		return l.claimReleased(r)
	}
	n, err := r.Count()
	if err != nil {
		return err
	}
	return emitConsumer(group, name, seen, active, n, func() (*Pending, error) { return l.claim(r, ofConsumer) }, add)
}

// emitConsumer emits a consumer with the n entries that next returns, up to pendingOfOne per element.
func emitConsumer(
	group, name []byte, seen, active int64, n int, next func() (*Pending, error), add func(store.Element) error,
) error {
	e := consumerElement(group, name, seen, active, 0, n)
	for i := range n {
		if i > 0 && i%pendingOfOne == 0 {
			if err := add(e); err != nil {
				return err
			}
			e = consumerElement(group, name, seen, active, i, n)
		}
		p, err := next()
		if err != nil {
			return err
		}
		e.Value = appendPending(e.Value, p)
	}
	return add(e)
}

// claim reads the ID of a pending entry, sets that entry's ownership mark, and returns the entry.
func (l *pendings) claim(r store.PartReader, mark uint32) (*Pending, error) {
	b, err := r.Raw(idBytes)
	if err != nil {
		return nil, err
	}
	at, found := slices.BinarySearchFunc(l.all, readID(b), func(p Pending, id ID) int { return p.ID.Compare(id) })
	if !found {
		return nil, r.Corrupt("an entry is pending for a consumer and not for its group")
	}
	if l.all[at].consumer != unowned {
		return nil, r.Corrupt("Duplicated consumer PEL entry")
	}
	l.all[at].consumer = mark
	l.owned++
	return &l.all[at], nil
}

// claimReleased reads a count and that many IDs, and marks those entries as belonging to ReleasedName.
func (l *pendings) claimReleased(r store.PartReader) error {
	n, err := r.Count()
	for ; n > 0 && err == nil; n-- {
		_, err = l.claim(r, ofReleased)
	}
	return err
}

// readReleased reads which entries XNACK has left without an owner, and emits them as those of ReleasedName.
func (l *pendings) readReleased(r store.PartReader, group []byte, add func(store.Element) error) error {
	if err := l.claimReleased(r); err != nil {
		return err
	}
	var own []*Pending
	for i := range l.all {
		if l.all[i].consumer == ofReleased {
			own = append(own, &l.all[i])
		}
	}
	if !l.hasReleased {
		if len(own) == 0 {
			return nil
		}
		l.releasedActive = NeverActive
	}
	next := func() (p *Pending, _ error) {
		p, own = own[0], own[1:]
		return p, nil
	}
	return emitConsumer(group, []byte(ReleasedName), l.releasedSeen, l.releasedActive, len(own), next, add)
}
