package session

import (
	"net/netip"

	"valkey/frontend/keep"
	"valkey/internal/clock"
)

// Kept is the state of a client whose session a front port keeps from one primary to the next; see package keep.
type Kept struct {
	Phase   KeptPhase
	Process uint64 // This random number names the server's process.
	Start   uint64 // The handshake has taken so many bytes of the connection.

	// Origin is the client's own address, if the session has come over a link. Any client can forge it, so it is only
	// shown.
	Origin netip.AddrPort

	Login      *Login // It is nil unless the client has logged in with a password.
	KnowsHello bool   // The client has used HELLO, so its state may show that command's name.

	Pinned bool // The session has state that cannot move.
	Failed bool // A command has failed. That matters only while the session resumes.
	Target bool // Another client has redirected its invalidations to this one.
	Unsure bool // It has written to a former primary, and this server may lack those writes.

	// DeadlineMs is the time at which the command that came with the session stops waiting, or 0.
	// DeadlineUsed says that this command has begun.
	DeadlineMs   clock.Instant
	DeadlineUsed bool

	Farewell []byte // These frames hand the session over, in the phase KeptLeaving.

	described settings // The front port has the state with these settings.

	Coverage
}

// KeptPhase is where a kept session stands on this server.
type KeptPhase uint8

// The phases.
const (
	KeptResuming KeptPhase = iota // The commands of its state are running, and their replies are dropped.
	KeptLive
	KeptLeaving // It is handed over, and the front port has yet to be told.
	KeptLosing  // It is given up behind its last anchor, and the front port has yet to be told.
	KeptLeft
)

// Residue is the part of a session that no command sets. It is the last request of the state, as JSON, so that releases
// can add to it. Any client can forge one, so nothing in it may grant a right.
type Residue struct {
	Process  uint64    `json:"process"`
	ID       uint64    `json:"id"`
	Reply    ReplyMode `json:"reply,omitempty"`
	Watched  bool      `json:"watched,omitempty"`
	Wrote    bool      `json:"wrote,omitempty"`
	Unsure   bool      `json:"unsure,omitempty"`
	Target   bool      `json:"target,omitempty"`
	Redirect uint64    `json:"redirect,omitempty"` // This and Caching are those of Tracking.
	Caching  bool      `json:"caching,omitempty"`
	Aborted  bool      `json:"aborted,omitempty"` // This is Transaction.Dirty.

	HandOver
}

// HandOver says where a session has left its server. It is zero if the session was not handed over.
type HandOver struct {
	History string `json:"history,omitempty"`
	Offset  int64  `json:"offset,omitempty"`
	WaitMs  int64  `json:"wait_ms,omitempty"` // Its blocked command may wait so much longer. With 0 the command decides.
}

// settings is all that an idle session consists of. It is compared after each batch, so no command has to report a
// change.
type settings struct {
	login                     *Login
	tracking                  *Tracking // CLIENT TRACKING always makes a new one.
	name, libName, libVersion string
	db, proto                 int
	subscriptions             uint32 // This is Subscriptions.changes.

	noEvict, noTouch, importSource, readOnly, redirect bool

	residue Residue
}

func (c *Client) settings() settings {
	k := c.Kept
	s := settings{
		login: k.Login, tracking: c.Tracking, name: c.Name, libName: c.LibName, libVersion: c.LibVersion,
		db: c.DB, proto: c.W.Proto, subscriptions: c.Subs.changes,
		noEvict: c.NoEvict, noTouch: c.NoTouch, importSource: c.ImportSource, readOnly: c.ReadOnly, redirect: c.Redirect,
		residue: Residue{
			Process: k.Process, ID: c.ID, Reply: c.Reply, Watched: c.DirtyCAS || len(c.Watched) > 0,
			Wrote: c.WriteOffset > 0, Unsure: k.Unsure, Target: k.Target, Aborted: c.Multi != nil && c.Multi.Dirty,
		},
	}
	if t := c.Tracking; t != nil {
		s.residue.Redirect, s.residue.Caching = t.Redirect, t.Caching
	}
	return s
}

// Origin is the address of a front port's client as text, or "" for any other client.
func (c *Client) Origin() string {
	if c.Kept == nil || !c.Kept.Origin.IsValid() {
		return ""
	}
	return c.Kept.Origin.String()
}

// Pin notes that the client has state which no other server could continue.
func (c *Client) Pin() {
	if c.Kept != nil {
		c.Kept.Pinned = true
	}
}

// Movable reports whether a kept session consists only of what its state describes, and is not about to be closed.
func (c *Client) Movable() bool {
	return !c.Kept.Pinned && !c.IsMonitor && c.Replica == nil && !c.CloseAfter && !c.CloseASAP && !c.Draining()
}

// HasLeft reports whether the client's session has been handed over, so that none of its requests may be taken.
func (c *Client) HasLeft() bool { return c.Kept != nil && c.Kept.Phase >= KeptLeaving }

// KeptFlags are the flags of a checkpoint at which all of a session's output has been sent.
func (f *Front) KeptFlags(c *Client) (flags keep.Flags) {
	if !f.MustAuthenticate(c) {
		flags |= keep.LoggedIn
	}
	if c.Tracking != nil {
		flags |= keep.Caches
	}
	switch {
	case c.Block != nil || c.Multi != nil:
		return flags
	case c.Subs.Count() > 0:
		return flags | keep.Listens
	}
	return flags | keep.Idle
}

// AppendCheckpoint appends the frames that end a batch of a kept session, whose connection has taken so many bytes.
func (f *Front) AppendCheckpoint(b []byte, c *Client, taken uint64) []byte {
	k := c.Kept
	if k.Cover != nil {
		var isDone bool
		if b, isDone = k.Cover.AppendAnchor(b, taken-k.Start); isDone {
			k.described.residue.ID = 0 // The front port may have another state by now.
			return b
		}
	}
	point := keep.Checkpoint{Taken: taken - k.Start, Flags: f.KeptFlags(c)}
	const atRest = keep.Idle | keep.Listens
	switch {
	case k.Phase == KeptResuming, k.Phase == KeptLeft:
		return b
	case c.Withholding(), !c.Movable():
		point.Flags &^= atRest
	case k.Phase == KeptLeaving:
		b = append(b, k.Farewell...)
		k.Phase, k.Farewell = KeptLeft, nil
		point.Flags = point.Flags&^atRest | keep.Moved
	case point.Flags.Has(keep.Idle):
		if now := c.settings(); now != k.described {
			k.described = now
			b = keep.AppendFrame(b, keep.KindState, f.KeptState(c, HandOver{}))
		}
	}
	return point.Append(b)
}
