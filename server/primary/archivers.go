package primary

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/server/commands/info"
	"valkey/server/commands/replication"
	"valkey/server/engine"
	"valkey/server/repl"
)

const (
	// An archiver gets the stream in portions of this size or age, and not after each batch, to save system calls.
	portionBytes = 256 << 10
	portionMs    = 100
	// archiverSilenceMs is how long a silent archiver holds the backlog, and keeps others from its place.
	archiverSilenceMs = 5000
)

// Archivers serves the links of valkey-archive, one for each place. They get only committed bytes and never a
// snapshot. They are not among the server's replicas, so nothing counts them or waits for them. All methods need the
// engine lock.
type Archivers struct {
	p     *Primary
	links []*archiver
	// stampEnd is where the last stamp ends.
	stampEnd int64
	told     toldArchives
}

// archiver is one link. It implements repl.Feed.
type archiver struct {
	*follower
	// until is the offset up to which the stream may be sent, and untilMs is when it was set.
	until   atomic.Int64
	untilMs clock.Instant
}

func (a *archiver) Next(limit int) []byte {
	b := a.reader.Next(limit)
	return b[:min(int64(len(b)), a.until.Load()-a.reader.Offset())]
}

func (a *archiver) Sent(n int) { a.reader.Sent(n) }

func (as *Archivers) open(p *Primary) {
	as.p = p
	engine.Register[info.Archivers](p.Engine, as)
	engine.Register[replication.Archives](p.Engine, as)
}

// Stamp appends a stamp if a new second has begun. It runs before a batch, unless the stream must stand still.
func (as *Archivers) Stamp() {
	last, e := as.p.history.Stamp(), as.p.Engine
	if len(last.Archives) > 0 && last.Second != e.Wall().Seconds() && as.p.Leads() && !e.Busy() {
		as.stamp(last.Archives)
	}
}

func (as *Archivers) stamp(archives []repl.Archive) {
	h := as.p.history
	h.AppendStamp(repl.Stamp{Second: as.p.Engine.Wall().Seconds(), Archives: archives})
	as.stampEnd = h.Offset()
}

// synchronize answers an archiver's PSYNC. If the stream cannot resume, it starts at the current offset.
func (as *Archivers) synchronize(cl *session.Client, conn *netloop.Conn, y engine.Sync) error {
	p, who := as.p, cl.Replica.Archiver
	h := p.history
	if p.Committed() == 0 {
		return errNothingCommitted
	}
	if other := as.linkOf(who.Place); other != nil {
		if other.Archiver.ID != who.ID {
			return errPlaceTaken
		}
		p.Engine.Front.Kill(other.client)
	}
	if len(as.links) == repl.ArchivesMax {
		return errManyArchivers
	}
	verdict, offset := "CONTINUE", y.Offset-1
	// The stream is unbroken wherever it is stamped, also across more failovers than a replica can resume over.
	if !h.Includes(y.ID, offset) || !h.IsStamped(offset) || h.Can(h.ID(), y.Offset) != repl.Continue {
		verdict, offset = "BEGIN", h.Offset()
	}
	a := &archiver{follower: p.newFollower(cl, conn)}
	a.State, a.AckMs = session.ReplicaOnline, p.Engine.Now()
	a.reader = h.Read(offset)
	a.until.Store(offset)
	a.outlet.Switch(a)
	a.say(fmt.Sprintf("+%s %s %d\r\n", verdict, h.ID(), offset))
	as.links = append(as.links, a)
	as.stamp(as.including(who.Place, offset))
	p.Log.Info().Uint64("client", cl.ID).Str("answer", verdict).Int64("offset", offset).Msg("An archiver follows")
	return nil
}

// including returns the known archives, with a new one at offset if place is not among them.
func (as *Archivers) including(place uint64, offset int64) []repl.Archive {
	last, now := as.p.history.Stamp(), as.p.Engine.Wall().Seconds()
	if last.Archive(place) != nil {
		return last.Archives
	}
	slices.SortStableFunc(last.Archives, func(a, b repl.Archive) int { return cmp.Compare(b.Heard, a.Heard) })
	known := last.Archives[:min(len(last.Archives), repl.ArchivesMax-1)]
	return append(known, repl.Archive{Place: place, Offset: offset, Began: now, Heard: now})
}

func (as *Archivers) linkOf(place uint64) *archiver {
	if i := slices.IndexFunc(as.links, func(a *archiver) bool { return a.Archiver.Place == place }); i >= 0 {
		return as.links[i]
	}
	return nil
}

// feed sends what has been committed, and closes the links that cannot go on. It returns when the next stamp is due,
// or 0.
func (as *Archivers) feed(nowMs clock.Instant) (nextMs clock.Instant) {
	if len(as.links) == 0 {
		return 0
	}
	p, committed := as.p, as.p.Committed()
	for _, a := range slices.Backward(as.links) {
		until := a.until.Load()
		endsSecond := until < as.stampEnd && as.stampEnd <= committed
		if !endsSecond && committed-until < portionBytes && nowMs.MsSince(a.untilMs) < portionMs {
			continue
		}
		if why := as.obstacle(a, nowMs); why != "" {
			p.Log.Info().Uint64("client", a.client.ID).Str("reason", why).Msg("Closing the link to an archiver")
			p.Engine.Front.Kill(a.client)
			continue
		}
		if a.reader.Offset() < until { // It has had no chance to read the new portion.
			p.Engine.Front.CheckOutput(a.client)
		}
		a.untilMs = nowMs
		a.until.Store(max(until, committed))
		a.conn.Pull()
	}
	return nowMs.AddMs(1000 - p.Engine.Wall().Ms()%1000)
}

// Hurry makes this batch send all that is committed, since the server is about to stop.
func (as *Archivers) Hurry() {
	for _, a := range as.links {
		a.untilMs = 0
	}
}

// obstacle returns why a link must end, or "".
func (as *Archivers) obstacle(a *archiver, nowMs clock.Instant) string {
	p, offset := as.p, a.reader.Offset()
	switch {
	case !p.Leads():
		return "this server no longer leads"
	case !p.history.IsStamped(offset):
		return "the sentinels have begun a new claim"
	case nowMs.MsSince(a.AckMs) > archiverSilenceMs:
		return "it is silent"
	case a.reader.IsLost():
		return "what it has missed is no longer retained"
	case a.until.Load()-offset > p.Config.ReplBacklogSize && !p.Engine.Memory.HasMargin(stragglerStep, stragglerMargin):
		return "it is far behind, and memory runs out"
	}
	return ""
}

// acknowledged takes an archiver's report of what it has stored.
func (as *Archivers) acknowledged(r *session.Replica) {
	if a := as.p.history.Stamp().Archive(r.Archiver.Place); a != nil {
		a.Offset = r.AckOffset
		a.Newest = cmp.Or(r.Archiver.Newest, a.Newest)
		a.Heard = as.p.Engine.Wall().Seconds()
	}
}

func (as *Archivers) dropped(f *follower) {
	f.conn.SetSource(nil)
	as.p.history.End(f.reader)
	as.links = slices.DeleteFunc(as.links, func(a *archiver) bool { return a.follower == f })
}

func (as *Archivers) dropAll() {
	for _, a := range slices.Backward(as.links) {
		as.p.Engine.Front.Kill(a.client)
	}
}
