package session

import (
	"net/netip"

	"valkey/internal/clock"
	"valkey/protocol/keep"
)

// Kept is the state of a client whose session a front port keeps from one primary to the next; see package keep.
type Kept struct {
	Phase KeptPhase
	// Process is a random number that identifies this server process.
	Process uint64
	// Former is who the session was on its previous connection, if any. Any client can forge it.
	Former Identity
	// Secret is known only to the session and its front port. It lets a new connection replace this one.
	Secret string
	// Start is the number of input bytes that the front port's handshake has consumed, which do not count as the session's
	// input.
	Start uint64

	// Origin is the real client's address, if the session has come over a front port's link. Any client can forge it, so
	// it is only displayed.
	Origin netip.AddrPort
	// Entrance is zero unless the front port has a port for each shard of a cluster. It concerns only this client's
	// replies, so a forged one harms no other.
	Entrance keep.Entrance

	// Login is nil unless the client has logged in with a password.
	Login *Login
	// KnowsHello says that the client has used HELLO. The commands that rebuild its session may then include HELLO without
	// revealing a secret name, if that command has been renamed.
	KnowsHello bool

	// Pinned says that the session has state that cannot move to another server.
	Pinned bool
	// Failed says that a command has failed. It matters only while the session's state is being rebuilt on a new server.
	Failed bool
	// Target says that another client has redirected its invalidations to this one.
	Target bool
	// Unsure says that the session has written to a former primary, and that this server may lack those writes.
	Unsure bool

	// DeadlineMs is the timeout of the blocked command that the session brought from its previous server, or 0.
	// DeadlineUsed says that this command has begun.
	DeadlineMs   clock.Instant
	DeadlineUsed bool

	// HandOverFrames holds, in the phase KeptLeaving, the frames that tell the front port to move the session to the next
	// primary.
	HandOverFrames []byte

	// described holds the settings of the state that was last sent to the front port.
	described settings

	RecoveryState
}

// Identity tells a kept session from all others, also on other servers. It changes when the session moves.
type Identity struct{ Process, ID uint64 }

// Identity returns that of a kept session.
func (c *Client) Identity() Identity { return Identity{c.Kept.Process, c.ID} }

// KeptPhase is the state, on this server, of a session that a front port carries over from one primary to the next.
type KeptPhase uint8

// The phases of a kept session: one that a front port carries over from one primary to the next.
const (
	KeptResuming KeptPhase = iota // The commands that rebuild its state are running, and their replies are dropped.
	KeptLive
	KeptLeaving // The session is handed over, and the front port has yet to be told.
	// KeptLosing means that the session must restart from its last recovery point, and the front port has yet to be told.
	KeptLosing
	KeptLeft
)

// Residue is the part of a session's state that no command can set. It is the last of the requests that rebuild a
// session on another server, and is in JSON so that later releases can add fields. Any client can forge one, so nothing
// in it may grant a permission.
type Residue struct {
	Process uint64    `json:"process"`
	ID      uint64    `json:"id"`
	Secret  string    `json:"secret,omitempty"`
	Reply   ReplyMode `json:"reply,omitempty"`
	Watched bool      `json:"watched,omitempty"`
	Wrote   bool      `json:"wrote,omitempty"`
	Unsure  bool      `json:"unsure,omitempty"`
	Target  bool      `json:"target,omitempty"`
	// Redirect and Caching are the fields of Tracking with those names.
	Redirect uint64 `json:"redirect,omitempty"`
	Caching  bool   `json:"caching,omitempty"`
	// Aborted is true if a command was refused inside MULTI, so that EXEC must fail (Transaction.Dirty).
	Aborted bool `json:"aborted,omitempty"`
	// IsAdapted says that the session comes from the old server of a move, which has handed over with all its writes.
	// Its front port knows no position in the stream.
	IsAdapted bool `json:"adapted,omitempty"`
	// Dependence is zero unless the session needs local messages to recover from a crash.
	Dependence Dependence `json:"dependence,omitzero"`

	HandOver
}

// HandOver is the replication position at which a session left its server. It is zero if the session was not handed
// over.
type HandOver struct {
	History string `json:"history,omitempty"`
	Offset  int64  `json:"offset,omitempty"`
	// WaitMs is the remaining timeout of the session's blocked command. With 0, the command's own timeout applies.
	WaitMs int64 `json:"wait_ms,omitempty"`
}

// settings is the complete state of an idle session, in comparable form. It is compared after each batch, so no command
// has to report a change.
type settings struct {
	login *Login
	// tracking is compared by pointer, since CLIENT TRACKING always allocates a new one.
	tracking                  *Tracking
	name, libName, libVersion string
	db, proto                 int
	// subscriptions is the counter Subscriptions.changes, so that any change of the subscriptions shows as a difference.
	subscriptions uint32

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
			Process: k.Process, ID: c.ID, Secret: k.Secret, Reply: c.Reply, Watched: c.DirtyCAS || len(c.Watched) > 0,
			Wrote: c.WriteOffset > 0, Unsure: k.Unsure, Target: k.Target, Aborted: c.Multi != nil && c.Multi.Dirty,
		},
	}
	if t := c.Tracking; t != nil {
		s.residue.Redirect, s.residue.Caching = t.Redirect, t.Caching
	}
	if k.Sources != 0 {
		s.residue.ID, s.residue.Dependence = 0, Dependence{c.ID, k.Sources}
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

// HasShardPorts reports whether the client reaches every shard of a cluster through its front port.
func (c *Client) HasShardPorts() bool { return c.Kept != nil && c.Kept.Entrance.Port != 0 }

// Pin marks a kept session as having state that cannot move to another server.
func (c *Client) Pin() {
	if c.Kept != nil {
		c.Kept.Pinned = true
	}
}

// Movable reports whether the client's session can be handed over to another primary: KeptState captures all of its
// state, and it is not about to be closed.
func (c *Client) Movable() bool {
	return !c.Kept.Pinned && !c.IsMonitor && c.Replica == nil && !c.CloseAfter && !c.CloseASAP && !c.Draining()
}

// HasLeft reports whether the client's session has been handed over, so that none of its requests may run here.
func (c *Client) HasLeft() bool { return c.Kept != nil && c.Kept.Phase >= KeptLeaving }

// KeptFlags returns the flags that describe c's session to its front port in a progress report, such as whether it is
// logged in or idle. It assumes that all of the session's output has been sent.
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

// AppendProgress appends the frames that tell a front port, after a batch of replies, how far a session that it keeps
// has got. taken is the number of input bytes that the session's connection has consumed.
func (f *Front) AppendProgress(b []byte, c *Client, taken uint64) []byte {
	k := c.Kept
	if k.Protection != nil {
		var isDone bool
		if b, isDone = k.Protection.AppendRecoveryPoint(b, taken-k.Start); isDone {
			// The recovery point written by Protection may have described a different session state, so force the next ordinary
			// progress report to send the state again.
			k.described.residue.ID = 0
			return b
		}
	}
	point := keep.Progress{Taken: taken - k.Start, Flags: f.KeptFlags(c)}
	const atRest = keep.Idle | keep.Listens
	switch {
	case k.Phase == KeptResuming, k.Phase == KeptLeft:
		return b
	case c.Withholding(), !c.Movable():
		point.Flags &^= atRest
	case k.Phase == KeptLeaving:
		b = append(b, k.HandOverFrames...)
		k.Phase, k.HandOverFrames = KeptLeft, nil
		point.Flags = point.Flags&^atRest | keep.Moved
	case point.Flags.Has(keep.Idle):
		if now := c.settings(); now != k.described {
			k.described = now
			b = keep.AppendFrame(b, keep.KindState, f.KeptState(c, HandOver{}))
		}
	}
	return point.Append(b)
}
