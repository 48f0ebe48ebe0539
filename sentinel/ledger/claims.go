package ledger

import (
	"crypto/sha256"
	"slices"
	"strings"
)

// Two groups that meet exchange claims: the primaries that a quorum of their members watches, each with its config
// epoch and its identity. A group gives way to another that claims all of its primaries, none with a lower epoch
// and one with a higher; if all are equal, the groups' ids decide. Epochs only grow, and those of a group that has
// given way stand still, so two never give way to each other.
//
// A name does not identify a primary: most fleets call theirs "mymaster", and one reused address brings their sentinels
// together. Two claims are about the same primary if they share a replication id or, where a group has not heard its
// primary yet, the address.
//
// Claims are a list of (name, epoch). A primary's identity follows it as an item whose name is identityMark and the
// digests of its address and replication ids. Versions that compare names alone pass over that item.
const (
	identityMark = "\x00"
	digestBytes  = 8
)

// claim is what another group says about one primary.
type claim struct {
	epoch   Epoch
	digests []string // of the address, then of the replication ids; none from a version that sends no identity
}

// Claims gives what another group may know. Enough says for a primary whether as many watch it as its quorum asks for.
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

// Yields reports whether a group with this state gives way to one with those claims; first says that the other one
// comes first where epochs are equal. A group that is failing a primary over does not give way.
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

// parseClaims returns the claims by name, or nil if they are damaged.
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

// isAbout reports whether the claim is shown to be about the same primary.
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

// digests identify the primary: the first is of its address, the others are of its replication ids.
func (p *Primary) digests() (out []string) {
	for _, text := range append([]string{p.Addr.String()}, p.Lineages...) {
		sum := sha256.Sum256([]byte(text))
		out = append(out, string(sum[:digestBytes]))
	}
	return out
}
