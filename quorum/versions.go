package quorum

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"valkey/internal/wake"
	"valkey/quorum/core"
	"valkey/quorum/core/wire"
)

// The wire versions that matter outside of the codecs.
const (
	// WireVersion is the version that this member speaks.
	WireVersion = wire.Version
	// WireUnknown stands for a newer version, whose greeting this version cannot read.
	WireUnknown = 0
	// WireLegacy is the last protocol version whose greeting carries no version number. Peers that speak it send no
	// keepalives.
	WireLegacy = 2
)

// VersionError says that a peer gets no link because of its version. Options.Dial may return one.
type VersionError struct {
	Version int
	Remedy  string
}

// Error names both versions, and what an operator can do.
func (e *VersionError) Error() string {
	if e.Version == WireUnknown {
		return fmt.Sprintf("speaks a newer link version than this sentinel's version %d and gets no link: %s", WireVersion,
			e.Remedy)
	}
	return fmt.Sprintf("speaks link version %d instead of version %d and gets no link: %s", e.Version, WireVersion,
		e.Remedy)
}

var (
	errTooOld = &VersionError{1, "stop all sentinels, upgrade them, and start them again"}
	errTooNew = &VersionError{WireUnknown, "upgrade this sentinel"}
)

// PeerVersion describes a peer that speaks another version than this member.
type PeerVersion struct {
	Peer
	Version int
	// Refused is nil if the two versions are compatible.
	Refused *VersionError
}

// String describes the version difference, without naming the peer.
func (v PeerVersion) String() string {
	switch {
	case v.Refused != nil:
		return v.Refused.Error()
	case v.Version > WireVersion:
		return fmt.Sprintf("speaks the newer link version %d, which works with this sentinel's version %d", v.Version,
			WireVersion)
	}
	return fmt.Sprintf("last spoke an older link version than this sentinel's version %d", WireVersion)
}

// versions is what the loop knows of its peers' versions.
type versions struct {
	// spoken holds each peer's last known version, by myid.
	spoken map[string]spoken
	// legacy holds the members that may still speak WireLegacy, each with the last time at which it was a member.
	legacy map[string]time.Duration
}

// spoken is the protocol version that a peer last announced.
type spoken struct {
	version int
	refused *VersionError
	// linked is when the peer last had a connection, or tried to get one.
	linked time.Duration
}

// versionReport is the copy of versions that the loop publishes for other goroutines.
type versionReport struct {
	others []PeerVersion
	// legacy lists, sorted, the myids of the members that may still speak the protocol version WireLegacy.
	legacy []string
}

// OtherVersions lists the peers that speak another version, sorted by address. It never waits.
func (g *Group) OtherVersions() []PeerVersion { return g.versions.Load().others }

// HasLegacyMember reports whether a member of the group may still speak the protocol version WireLegacy. After an
// upgrade, every member is presumed to, until it is heard speaking a later version. The answer survives restarts. The
// call never blocks.
func (g *Group) HasLegacyMember() bool { return len(g.versions.Load().legacy) > 0 }

// speaks notes a peer's version. Any goroutine may call it.
func (l *loop) speaks(id string, version int) { l.noteVersion(id, spoken{version: version}) }

// mismatch records a peer that is refused a link because of its version. Any goroutine may call it.
func (l *loop) mismatch(id string, why *VersionError) {
	l.noteVersion(id, spoken{version: why.Version, refused: why})
}

func (l *loop) noteVersion(id string, s spoken) {
	l.call(func() {
		was, known := l.versions.spoken[id]
		if !known && len(l.versions.spoken) >= linksMax && !l.g.node.IsMember(id) {
			return
		}
		s.linked = l.g.now()
		l.versions.spoken[id] = s
		switch text := (PeerVersion{Version: s.version, Refused: s.refused}).String(); {
		case s.refused != nil:
			l.tell(core.Event{Kind: eventMismatch, Peer: id, Text: "it " + text})
		case s.version != WireVersion && (s.version != was.version || was.refused != nil):
			l.tell(core.Event{Kind: eventVersion, Peer: id, Text: "it " + text})
		}
		l.reviewVersions()
	})
}

// reviewVersions drops outdated entries from l.versions, updates the list of legacy members, and publishes the result.
func (l *loop) reviewVersions() {
	v, now := &l.versions, l.g.now()
	formed := l.g.Status().Formed
	for id, s := range v.spoken {
		if k := l.links[id]; s.refused == nil && (l.incoming[id] != nil || k != nil && k.up.Load()) {
			s.linked = now
			v.spoken[id] = s
		}
		switch {
		case now-s.linked > versionKept:
			delete(v.spoken, id)
		case s.refused != nil: // A refused peer is unauthenticated, so it must not change v.legacy.
		case s.version > WireLegacy:
			delete(v.legacy, id)
		case l.g.node.IsMember(id):
			v.legacy[id] = now
		}
	}
	for id, since := range v.legacy {
		_, heard := v.spoken[id]
		mayRejoin := heard && now-since <= versionKept
		if !formed || l.g.node.IsMember(id) {
			v.legacy[id] = now
		} else if !mayRejoin {
			delete(v.legacy, id)
		}
	}
	l.publishVersions()
}

func (l *loop) publishVersions() {
	v := &l.versions
	next := &versionReport{legacy: slices.Sorted(maps.Keys(v.legacy))}
	for id, k := range l.links {
		s, heard := v.spoken[id]
		if _, legacy := v.legacy[id]; !heard && legacy {
			s, heard = spoken{version: WireLegacy}, true
		}
		if heard && s.version != WireVersion {
			next.others = append(next.others, PeerVersion{Peer: *k.peer.Load(), Version: s.version, Refused: s.refused})
		}
	}
	slices.SortFunc(next.others, func(a, b PeerVersion) int { return cmp.Compare(a.Addr, b.Addr) })
	last := l.g.versions.Swap(next)
	if slices.Equal(last.legacy, next.legacy) {
		return
	}
	wake.Up(l.g.legacyUnsaved)
	if len(next.legacy) == 0 {
		l.tell(core.Event{Kind: eventUpgraded})
	}
}
