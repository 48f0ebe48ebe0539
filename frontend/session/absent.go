package session

import (
	"time"

	"valkey/frontend/absence"
	"valkey/frontend/resp"
	"valkey/internal/clock"
)

// This file applies the rule of package absence to a Front's clients. A client is absent from the first
// [Front.ReviewAbsence] that finds its link silent, until that has ended. It is never closed after its return, so
// whatever closes absent clients between two reviews calls noteReturn first.

// absentee is what is known of an absent client.
type absentee struct {
	// sinceMs is when it became absent, and activeMs its Client.ActiveMs by then.
	sinceMs, activeMs clock.Instant
	memory            absentMemory
	// isForsaken is true once it has been closed for being absent.
	isForsaken bool
}

// absentees holds the totals of all absent clients, but for their memory.
type absentees struct {
	// count includes priority, which counts those that have Client.Priority.
	count, priority int
	reviewedMs      clock.Instant
	// hasWarned is true if the log says that some have had to give way, until none is absent.
	hasWarned bool
	// hasReturned is true once a client has come back, so that ordinary clients may fill maxclients-reserved.
	hasReturned bool
}

// absentMemory is the memory of one absent client, or of all.
type absentMemory struct {
	// all is Client.Memory, and own the part of it that is not shared.
	all, own int
	// pile keeps its SharedBytes until the connection has gone, since only that releases them.
	pile absence.Pile
}

// set changes the memory of one client, whose part of the totals m is one.
func (m *absentMemory) set(one *absentMemory, to absentMemory) {
	m.all += to.all - one.all
	m.own += to.own - one.own
	m.pile.OwnBytes += to.pile.OwnBytes - one.pile.OwnBytes
	m.pile.SharedBytes += to.pile.SharedBytes - one.pile.SharedBytes
	*one = to
}

// accountAbsent is the end of AccountMemory for an absent client.
func (f *Front) accountAbsent(c *Client) {
	own := c.Memory - c.lent
	atRest := clientBaseBytes + c.ReplyCapacity + subscriptionBytes*c.Subs.Count()
	// Its input had room before the silence, and cannot grow in it. Closing the client for that would lose a request.
	pile := absence.Pile{OwnBytes: max(own-atRest-f.inputBytesOf(c), 0), SharedBytes: c.lent}
	f.memory.absent.set(&c.absent.memory, absentMemory{all: c.Memory, own: own, pile: pile})
}

// AbsentClients is the number of absent clients.
func (f *Front) AbsentClients() int { return f.absentees.count }

// AbsentBytes is the memory that the server keeps for absent clients, which does not count against maxmemory.
func (f *Front) AbsentBytes() int {
	if f.absentees.count == 0 {
		return 0
	}
	return f.memory.absent.own + min(f.memory.absent.pile.SharedBytes, f.sharedBytes())
}

// sharedBytes is the size of the messages and former values that are kept only to be sent.
func (f *Front) sharedBytes() int {
	n := int(f.memory.messages.Load())
	if f.Budget != nil {
		n += f.Budget.Abandoned()
	}
	return n
}

// ReviewAbsence finds out which clients are absent, and closes those whose places among maxclients others have taken.
// It visits every client.
func (f *Front) ReviewAbsence() {
	all := &f.absentees
	// A client is settled once it has stayed for absence.Grace.
	settledMs := f.Now().AddMs(-absence.Grace.Milliseconds())
	settledBeforeMs := all.reviewedMs.AddMs(-absence.Grace.Milliseconds())
	if all.count == 0 { // Nobody has been admitted in the place of another.
		settledBeforeMs, all.hasWarned = settledMs, false
	}
	all.reviewedMs = f.Now()
	seats := absence.Seats{Max: int(f.Config.Maxclients), Taken: f.unusedReserve()}
	for c := range f.Clients.All {
		f.setAbsent(c, f.mayBeAbsent(c) && c.isSilent())
		if c.CloseASAP || c.IsGuest || c.absent == nil && c.CreatedMs > settledMs {
			continue
		}
		seats.Taken++
		if c.CreatedMs > settledBeforeMs && c.CreatedMs <= settledMs {
			seats.Arrivals++
		}
	}
	if seats.Taken > seats.Max && seats.Arrivals > 0 {
		for _, s := range seats.Victims(f.absentSessions()) {
			f.evictAbsent(f.Clients.ByID(s.ID), "maxclients")
		}
	}
}

func (f *Front) mayBeAbsent(c *Client) bool {
	return f.Config.EvictAbsentClients && !c.IsGuest && c.Replica == nil
}

func (c *Client) isSilent() bool {
	link, ok := c.Link.(cutOffReporter)
	return ok && link.IsSilent()
}

func (f *Front) noteReturn(c *Client) {
	if c.absent != nil && !c.isSilent() {
		f.setAbsent(c, false)
	}
}

// unusedReserve is how many places of maxclients-reserved are free.
func (f *Front) unusedReserve() int {
	if !f.Config.PrioritySubnets.Any() {
		return 0
	}
	return max(int(f.Config.MaxclientsReserved)-f.Clients.PriorityLen(), 0)
}

// LimitAbsentMemory closes absent clients if they hold too much. countedBytes is what counts against maxmemory.
func (f *Front) LimitAbsentMemory(countedBytes int) {
	m := absence.Memory{MaxBytes: int(f.Config.Maxmemory), CountedBytes: countedBytes, SharedBytes: f.sharedBytes()}
	if m.Tolerates(f.memory.absent.pile) {
		return
	}
	for c := range f.Clients.All {
		f.noteReturn(c)
	}
	for _, s := range m.Victims(f.absentSessions()) {
		f.evictAbsent(f.Clients.ByID(s.ID), "maxmemory")
	}
}

func (f *Front) setAbsent(c *Client, isAbsent bool) {
	switch {
	case isAbsent == (c.absent != nil), c.CloseASAP:
		return
	case isAbsent:
		f.memory.drop(c)
		c.absent = &absentee{sinceMs: f.Now(), activeMs: c.ActiveMs}
		f.absentees.add(c, 1)
	default:
		f.endAbsence(c)
		f.absentees.hasReturned = true
		c.ActiveMs = f.Now() // What was stuck on its link must get through before it can time out.
	}
	f.AccountMemory(c)
}

func (f *Front) endAbsence(c *Client) {
	if c.absent != nil {
		f.memory.absent.set(&c.absent.memory, absentMemory{})
		f.absentees.add(c, -1)
		c.absent = nil
	}
}

func (a *absentees) add(c *Client, n int) {
	a.count += n
	if c.Priority {
		a.priority += n
	}
}

// absentSessions describes the absent clients that are not closed yet.
func (f *Front) absentSessions() []absence.Session {
	since := func(ms clock.Instant) time.Duration { return time.Duration(f.Now().MsSince(ms)) * time.Millisecond }
	all := make([]absence.Session, 0, f.absentees.count)
	for c := range f.Clients.All {
		if a := c.absent; a != nil && !c.CloseASAP {
			all = append(all, absence.Session{
				ID: c.ID, Holds: a.memory.pile,
				IsIdle: c.isIdleAbsentee(), IdleFor: since(a.activeMs), AbsentFor: since(a.sinceMs),
			})
		}
	}
	return all
}

// isIdleAbsentee is absence.Session.IsIdle. A reply that has left just before the absence shows only in ActiveMs.
func (c *Client) isIdleAbsentee() bool {
	isOwed := c.Executing || c.ActiveMs > c.absent.activeMs || c.W.Len() > 0 || c.Link.Unsent() != (resp.Unsent{})
	wasJustActive := c.absent.sinceMs.MsSince(c.absent.activeMs) < absence.InFlightMax.Milliseconds()
	return !isOwed && !wasJustActive && c.Block == nil && c.Multi == nil && c.Subs.Count() == 0
}

// evictAbsent closes an absent client for the sake of the directive named limit. Its front port, if it returns, can
// recover the session. A subscriber ends for good, since each one that recovers gets a copy of all the messages that it
// has missed.
func (f *Front) evictAbsent(c *Client, limit string) {
	if !f.absentees.hasWarned {
		f.absentees.hasWarned = true
		f.Host.Log(LogWarning, "Closing sessions whose front port is silent, to make room; further ones are not logged",
			LogText("limit", limit), LogText("client", f.ClientForLog(c)))
	}
	f.Stats.EvictedAbsent++
	c.absent.isForsaken = true
	f.memory.drop(c)
	c.Kill()
	if c.Subs.Count() > 0 && c.CrashProtected() {
		c.Kept.Protection.End()
	}
}

// IsForsaken reports whether the client is being closed for being absent.
func (c *Client) IsForsaken() bool { return c.absent != nil && c.absent.isForsaken }
