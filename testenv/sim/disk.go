package sim

import (
	"slices"
	"time"

	setaside "valkey/server/setaside/core"
	strict "valkey/server/strict/core"
)

// A strict server's disk: the data that the server has set aside, and what its next process will find.

// disk is the state of a server's machine that outlasts its processes, apart from the data files.
type disk struct {
	// minSync is min-sync-replicas in the configuration file.
	minSync int
	// finds is what data the server's next start will find. It is withAll unless something has happened to the files.
	finds restart
	// cramped means that the disk has space for only one copy of the data.
	cramped bool
	// tooFull means that the last full sync was refused, since the disk had no room to keep a copy of the old data.
	tooFull bool
	// mark is the record of a clean shutdown that the last process wrote, or nil. It lets a restart prove that no write
	// was lost.
	mark *strict.Mark
	// aside lists the old data that the server has saved before replacing it ("set aside"), oldest first.
	aside []asideItem
}

// asideItem is data that was set aside: the whole data set, or only the tail of its replication stream.
type asideItem struct {
	data
	// tailFrom is 0 for the whole data set. Otherwise the item holds only the stream after this offset.
	tailFrom int64
}

// Every copy of the data takes copyBytes, a disk holds diskCopies copies, and set-aside-max-items is itemsMax.
const copyBytes, diskCopies, itemsMax = 8 << 20, 100, 16

// room returns the disk's usage and limits, as input for the server's real rules on how much old data it may set aside.
func (d *disk) room() setaside.Room {
	items := int64(len(d.aside))
	r := setaside.Room{
		Items: items, ItemsMax: itemsMax, Bytes: items * copyBytes, Total: diskCopies * copyBytes,
		Successor: copyBytes, OldFiles: copyBytes,
	}
	r.Free = r.Total - r.Bytes - r.OldFiles
	if d.cramped {
		r.Free = copyBytes / 2
	}
	return r
}

// salvage is data that a server has loaded without its replication position, as from a damaged file. It still contains
// the writes.
type salvage struct {
	last  *effect
	older *salvage
}

// withoutPosition returns d as held by a server that cannot tell which history the data belongs to.
func (d data) withoutPosition() data {
	if d.last != nil {
		d.last, d.salvaged = nil, &salvage{d.last, d.salvaged}
	}
	return d
}

// tips returns the last command of each history that the data contains, including histories that were loaded without
// their replication position (see [salvage]).
func (d data) tips() []*effect {
	tips := []*effect{d.last}
	for s := d.salvaged; s != nil; s = s.older {
		tips = append(tips, s.last)
	}
	return tips
}

// beyond returns the acknowledged writes that d has and other lacks.
func (d data) beyond(other data) (writes []*effect) {
	for _, e := range d.tips() {
		shared := -1
		for _, theirs := range other.tips() {
			shared = max(shared, sharedDepth(e, theirs))
		}
		for ; e != nil && e.depth > shared; e = e.prev {
			if e.toldAt != 0 {
				writes = append(writes, e)
			}
		}
	}
	return writes
}

// sharedDepth returns the position of the last command that the histories ending in a and b share, or -1 if there is
// none.
func sharedDepth(a, b *effect) int {
	for a != b && a != nil && b != nil {
		if a.depth < b.depth {
			a, b = b, a
		}
		a = a.prev
	}
	if a == nil || b == nil {
		return -1
	}
	return a.depth
}

// holds reports whether this set-aside data contains write.
func (i asideItem) holds(write *effect) bool {
	if i.tailFrom > 0 {
		return write.end > i.tailFrom && i.last.has(write)
	}
	return slices.ContainsFunc(i.tips(), func(e *effect) bool { return e.has(write) })
}

// provenance returns the snapshot's replication history as input for [setaside.Judge], which decides whether data must
// be saved before it is replaced.
func (c snapshot) provenance() setaside.Data {
	place := c.last.place()
	d := setaside.Data{Offset: c.at.Offset, Last: place.Last, Ancestry: place.Ancestry}
	if c.at.ID != "" {
		d.Histories = []setaside.Span{{ID: c.at.ID, End: c.at.Offset}}
	}
	if c.head.SecondOffset > 0 {
		d.Histories = append(d.Histories, setaside.Span{ID: c.head.SecondID, End: c.head.SecondOffset - 1})
	}
	return d
}

// setAside is called before a full sync replaces the server's data with next. It saves whatever part of the old data
// [setaside.Judge] wants kept, and reports false if the disk lacks the space.
func (s *server) setAside(next snapshot) bool {
	own, held := s.snapshot().provenance(), s.holdings()
	// A snapshot has no offset without a backlog, but the server's offset grows regardless.
	own.Offset = s.history.Offset()
	own.Idle = held.Idle
	own.Empty, own.Damaged = held.Empty, held.Damaged
	verdict := setaside.Judge(own, next.provenance())
	s.disk.tooFull = false
	if !verdict.Keep() {
		return true
	}
	item, bytes := asideItem{data: s.data}, int64(copyBytes)
	if verdict.TailBytes > 0 && verdict.TailBytes <= s.history.Len() {
		item.tailFrom, bytes = own.Offset-verdict.TailBytes, verdict.TailBytes
	}
	if allowed, _ := s.disk.room().Allowance(s.logs && item.tailFrom == 0); allowed < bytes {
		s.disk.tooFull = true
		return false
	}
	s.w.Logf("%s sets its data aside, from offset %d: %s", s.addr(), item.tailFrom, verdict.Reason)
	s.disk.aside = append(s.disk.aside, item)
	s.check.faults["data-set-aside"]++
	return true
}

// replaced checks that every acknowledged write in former, the data that s had before, is in its current data or set
// aside on its disk. Copies on other servers do not count, since their disks may fail next. No exemption applies.
func (c *checker) replaced(s *server, former data) {
	for _, write := range former.beyond(s.data) {
		if !slices.ContainsFunc(s.disk.aside, func(i asideItem) bool { return i.holds(write) }) {
			c.fail(nothingErased, "%s has erased the write that was acknowledged at %.3f", s.addr(), write.toldAt.Seconds())
			return
		}
	}
}

// losePower kills the server, which loses all that it has not fsynced. It stays off.
func (s *server) losePower() {
	if s.up && !s.logs {
		s.disk.finds = withOld
	}
	s.kill()
}

// shutdownWait is how long a primary waits for its replicas during a clean shutdown.
const shutdownWait = 200 * time.Millisecond

// shutDown stops the server cleanly, and runs the callback afterwards. A primary gives its replicas time to catch up,
// and every server writes its files. A server that hangs is killed instead.
func (s *server) shutDown(then func()) {
	process := s.strict
	s.pausedUntil = s.w.Now + shutdownWait + moment
	s.w.After(shutdownWait, func() {
		if s.up && s.strict == process {
			s.w.Logf("%s stops in good order", s.addr())
			if !s.frozen {
				s.fsync()
				s.saved = s.snapshot()
				if mark, ok := s.strict.rules.Stop(s.holdings()); ok {
					s.disk.mark = &mark
				}
			}
			s.kill()
		}
		then()
	})
}
