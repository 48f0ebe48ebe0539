package sim

import (
	"slices"
	"time"

	setaside "valkey/server/setaside/core"
	strict "valkey/server/strict/core"
)

// A strict server's disk: what it has set aside, and what its next process will find.

// disk is the part of a server's machine that outlasts its processes, beside the data files.
type disk struct {
	minSync int          // The configuration file has this min-sync-replicas.
	finds   restart      // A start with all data finds this instead, since something has happened to the files.
	cramped bool         // There is room for one copy of the data, and no more.
	tooFull bool         // The last copy was refused, since the data could not be set aside.
	mark    *strict.Mark // The last process has left it, as it stopped in good order.
	aside   []asideItem  // These were set aside, the oldest first.
}

// asideItem is data that was set aside: all of it, or the end of its stream.
type asideItem struct {
	data
	tailFrom int64 // The item has only the stream behind this offset, unless that is 0.
}

// A copy of any data takes copyBytes, a disk holds diskCopies of them, and set-aside-max-items is itemsMax.
const copyBytes, diskCopies, itemsMax = 8 << 20, 100, 16

// room is what the server's rule for the limits is told.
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

// salvage is data that a server has loaded without its position, as from a damaged file. The writes are still there.
type salvage struct {
	last  *effect
	older *salvage
}

// withoutPosition is the same data for a server that cannot tell which history it belongs to.
func (d data) withoutPosition() data {
	if d.last != nil {
		d.last, d.salvaged = nil, &salvage{d.last, d.salvaged}
	}
	return d
}

// tips are the last effects of the histories that make up the data.
func (d data) tips() []*effect {
	tips := []*effect{d.last}
	for s := d.salvaged; s != nil; s = s.older {
		tips = append(tips, s.last)
	}
	return tips
}

// beyond lists the acknowledged writes of the data that other data lacks.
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

// sharedDepth is the depth of the last effect that two histories share, or -1.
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

// holds reports whether a write can be read from the item.
func (i asideItem) holds(write *effect) bool {
	if i.tailFrom > 0 {
		return write.end > i.tailFrom && i.last.has(write)
	}
	return slices.ContainsFunc(i.tips(), func(e *effect) bool { return e.has(write) })
}

// provenance is what the server's rule for setting data aside is told of a snapshot.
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

// setAside keeps what the server's own rule wants kept before a copy replaces the data. It reports false if the disk
// has no room for that.
func (s *server) setAside(next snapshot) bool {
	own, held := s.snapshot().provenance(), s.holdings()
	own.Offset = s.history.Offset() // The offset also grows without a backlog.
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

// replaced holds that every acknowledged write of a server's former data is in its present data, or in an item on its
// disk. It does not count on other servers, whose disks may be the next to go. Nothing excuses a violation.
func (c *checker) replaced(s *server, former data) {
	for _, write := range former.beyond(s.data) {
		if !slices.ContainsFunc(s.disk.aside, func(i asideItem) bool { return i.holds(write) }) {
			c.fail(nothingErased, "%s has erased the write that was acknowledged at %.3f", s.addr(), write.toldAt.Seconds())
			return
		}
	}
}

// losePower ends a server together with all that it has not synced. It stays off.
func (s *server) losePower() {
	if s.up && !s.logs {
		s.disk.finds = withOld
	}
	s.kill()
}

// shutdownWait is how long a primary that stops in good order waits for its replicas.
const shutdownWait = 200 * time.Millisecond

// shutDown stops a server in good order, and then does something else: a primary gives its replicas the time to catch
// up, and every server writes its files. One that hangs has to be killed.
func (s *server) shutDown(then func()) {
	process := s.strict
	s.pausedUntil = s.w.Now + shutdownWait + moment
	s.w.After(shutdownWait, func() {
		if s.up && s.strict == process {
			s.w.Logf("%s stops in good order", s.addr())
			if !s.frozen {
				s.sync()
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
