package ledger

import (
	"crypto/sha256"
	"slices"
	"strings"
)

// When two groups of sentinels meet, they exchange claims to decide which gives way. These claims are unrelated to the
// Claim record of strict mode. A group claims the primaries that a quorum of its members watches, each with its config
// epoch and its identity. It gives way to a group that claims all of its primaries, none with a lower epoch and one
// with a higher; if all are equal, the groups' ids decide. Epochs only grow, and stop growing in a group that has given
// way, so two groups never give way to each other.
//
// A name does not identify a primary: most fleets call theirs "mymaster", and one reused address brings their sentinels
// together. Two claims are about the same primary if they share a replication id or, where a group has not heard from
// its primary yet, the address.
//
// Claims are encoded as a list of (name, epoch). Each primary is followed by an extra item with its identity, whose
// name is identityMark and the digests of its address and replication ids. Releases that compare only names skip that
// item.
const (
	identityMark = "\x00"
	digestBytes  = 8
)

// claim is what another sentinel group says about one primary, when two groups meet and one must give way.
type claim struct {
	epoch Epoch
	// digests are the hashes of the primary's address and then of its replication ids; empty if the sender runs an older
	// release that does not send them.
	digests []string
}

// Claims encodes the primaries that this sentinel group claims as its own, for another group's [Ledger.Yields]. enough
// reports whether the given number of watching sentinels reaches a primary's quorum; only such primaries are claimed.
func (l *Ledger) Claims(enough func(name string, watchers int) bool) []byte {
	c := &codec{}
	for _, p := range l.Primaries() {
		if enough(p.Name, len(p.Watchers)) {
			identity, none := identityMark+strings.Join(p.digests(), ""), Epoch(0)
			c.text(&p.Name)
			c.epoch(&p.ConfigEpoch)
			c.text(&identity)
			c.epoch(&none)
		}
	}
	return c.buf
}

// Yields reports whether this group of sentinels gives way to another that it has met. claims lists the other group's
// primaries with their config epochs, and first says whether that group wins if all epochs are equal. A group that is
// failing a primary over does not give way.
func (l *Ledger) Yields(claims []byte, first bool) bool {
	theirs, mine := parseClaims(claims), l.Primaries()
	behind := false
	for _, p := range mine {
		c := theirs[p.Name]
		if !c.isAbout(p) || c.epoch < p.ConfigEpoch || p.Failover != nil {
			return false
		}
		behind = behind || c.epoch > p.ConfigEpoch
	}
	return behind || first && len(mine) > 0
}

// parseClaims decodes what another sentinel group says about its primaries, by primary name. It returns nil if data is
// malformed.
func parseClaims(data []byte) map[string]claim {
	claims, previous := map[string]claim{}, ""
	for c := (&codec{buf: data, reading: true}); len(c.buf) > 0; {
		var name string
		var epoch Epoch
		c.text(&name)
		c.epoch(&epoch)
		if c.bad {
			return nil
		}
		identity, isIdentity := strings.CutPrefix(name, identityMark)
		if !isIdentity {
			claims[name], previous = claim{epoch: epoch}, name
			continue
		}
		about := claim{epoch: claims[previous].epoch}
		for digest := range slices.Chunk([]byte(identity), digestBytes) {
			about.digests = append(about.digests, string(digest))
		}
		claims[previous] = about
	}
	return claims
}

// isAbout reports whether another group's claim c is provably about the primary p: the two share a replication id or,
// if either knows none, the address.
func (c claim) isAbout(p *Primary) bool {
	own := p.digests()
	switch {
	case len(c.digests) == 0:
		return false
	case len(c.digests) == 1 || len(own) == 1:
		return c.digests[0] == own[0]
	}
	return slices.ContainsFunc(own[1:], func(d string) bool { return slices.Contains(c.digests[1:], d) })
}

// digests returns the hashes that identify p to another group: first of its address, then of each replication id.
func (p *Primary) digests() (out []string) {
	for _, text := range append([]string{p.Addr.String()}, p.Lineages...) {
		sum := sha256.Sum256([]byte(text))
		out = append(out, string(sum[:digestBytes]))
	}
	return out
}
