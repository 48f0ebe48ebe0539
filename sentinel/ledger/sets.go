package ledger

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/protocol/syncset"
)

// roundMax bounds the Round of a number that a [Claim] proposes or builds on, so that the ledger cannot overflow when
// it raises it.
const roundMax = 1 << 62

// Sync is what is agreed about a primary's in-sync set. It is zero for a primary that was never in strict mode.
type Sync struct {
	// Set is the last in-sync set that was issued. After a Release it has no members.
	Set syncset.Set
	// Claim is the claim that is waiting for its pledges, or nil.
	Claim *Canvass
}

// Top returns the highest number that the ledger has assigned: that of the pending [Claim], or else that of the last
// in-sync set.
func (s Sync) Top() syncset.Number {
	if s.Claim != nil {
		return s.Claim.Number
	}
	return s.Set.Number
}

// InForce reports whether an in-sync set has been issued, and strict mode has not been released since.
func (s Sync) InForce() bool { return len(s.Set.Members) > 0 }

// Canvass is a claim that is waiting for pledges. By a claim, a group asks for the right to issue a fleet's in-sync
// sets. By its pledge, a server promises to lead no set of a lower claim.
type Canvass struct {
	Number syncset.Number
	// Base is the number of the newest in-sync set that any server had reported when the group made this claim to issue
	// further sets.
	Base syncset.Number
	// Incumbent is the run id of the preferred primary for the claim's first in-sync set: the primary of the set numbered
	// Base, or the server whose data the fleet is to return to. It is "" if there is none.
	Incumbent string
	// Asked are the server processes that must accept the claim before an in-sync set is issued under it.
	Asked []Copy
	// Doubt says why this claim may lose acknowledged writes, or is "" if it can lose none.
	Doubt string
	// Forced is set if an operator has used FORCE, so that the claim does not wait for the servers that do not answer.
	Forced bool
}

// IsChoice reports whether an operator has forced the claim for a single server. That is too few for an in-sync set, so
// the claim ends with a [Release].
func (c *Canvass) IsChoice() bool { return c.Forced && len(c.Asked) == 1 }

// Claim is the ledger record by which a group asks for the right to issue in-sync sets. It starts a [Canvass], and
// replaces any that is pending. Its Number is only a proposal: the ledger raises Number.Round above every round that it
// has assigned, and to at least the entry's Unix time in milliseconds.
type Claim struct {
	Ref
	// After is the number of the latest claim or in-sync set ([Sync.Top]) as the proposer knew it. The ledger refuses this
	// Claim if that has changed.
	After syncset.Number
	Canvass
}

// Issue is the ledger record of the next in-sync set: the first one of the pending [Claim], or else the successor of
// the last set.
type Issue struct {
	Ref
	Set syncset.Set
	Why string
}

// Release says that the servers have left strict mode.
type Release struct {
	Ref
	// After is the number of the latest claim or in-sync set ([Sync.Top]) as the proposer knew it. The ledger refuses this
	// Release if that has changed.
	After syncset.Number
}

// openSync returns the primary that a Claim, Issue or Release record refers to, as [Ledger.open] does. It also refuses
// the record if the ledger's format level is below LevelStrict, or if the parameter after, the number that the record
// builds on, is not [Sync.Top].
func (l *Ledger) openSync(e *entry, r Ref, after syncset.Number) (*Primary, error) {
	p, err := l.open(e, r)
	switch {
	case err != nil:
		return nil, err
	case l.level < LevelStrict:
		return nil, refuse("not all members are known to read it")
	case after != p.Sync.Top():
		return nil, refuse("%q is at %s, not at %s", r.Name, p.Sync.Top(), after)
	}
	return p, nil
}

func (r *Claim) apply(l *Ledger, e *entry) error {
	p, err := l.openSync(e, r.Ref, r.After)
	switch {
	case err != nil:
		return err
	case len(r.Asked) == 0 || r.Number.Count != 0 || max(r.Number.Round, r.After.Round) >= roundMax:
		return refuse("a claim %s of %d servers", r.Number, len(r.Asked))
	}
	c := r.Canvass
	c.Number.Round = max(c.Number.Round, r.After.Round+1, uint64(max(0, e.at.UnixMilli())))
	next := p.clone()
	next.Sync.Claim = &c
	var asked []string
	for _, s := range c.Asked {
		asked = append(asked, s.Addr.String())
	}
	detail := fmt.Sprintf("%s after set %s, from %s", c.Number, c.Base, strings.Join(asked, ", "))
	l.note(e, r, p.Addr, next, "claim", detail)
	return nil
}

func (r *Issue) apply(l *Ledger, e *entry) error {
	after := r.Set.Number
	after.Count--
	p, err := l.openSync(e, r.Ref, after)
	if err != nil {
		return err
	}
	c, primary := p.Sync.Claim, r.Set.Primary()
	switch {
	case r.Set.Check() != nil || len(r.Set.Members) == 0:
		return refuse("the set %s is malformed", r.Set.Number)
	case c == nil && p.Sync.Set.Index(primary.Run) < 0:
		return refuse("%s is no member of the set %s", primary.Address, after)
	case c != nil && !slices.ContainsFunc(c.Asked, func(s Copy) bool { return s.RunID == primary.Run }):
		return refuse("%s was not asked for a pledge", primary.Address)
	}
	next := p.clone()
	next.Sync = Sync{Set: r.Set}
	what, detail := "set", fmt.Sprintf("%s of %s: %s", r.Set.Number, strings.Join(Addresses(r.Set), ", "), r.Why)
	if c != nil && c.Doubt != "" {
		what, detail = "doubtful-set", c.Doubt+"; the set is "+detail
	}
	l.note(e, r, p.Addr, next, what, detail)
	return nil
}

func (r *Release) apply(l *Ledger, e *entry) error {
	p, err := l.openSync(e, r.Ref, r.After)
	switch {
	case err != nil:
		return err
	case !p.Sync.InForce() && p.Sync.Claim == nil:
		return refuse("%q is not in strict mode", r.Name)
	}
	next := p.clone()
	next.Sync = Sync{Set: syncset.Set{Number: r.After}}
	l.note(e, r, p.Addr, next, "release", r.After.String())
	return nil
}

// Addresses returns the addresses of the members of s, the primary first.
func Addresses(s syncset.Set) (list []string) {
	for _, m := range s.Members {
		list = append(list, m.Address)
	}
	return list
}

// AddrOf reads a member's address; ok is false if it is not what [Addr.String] writes.
func AddrOf(m syncset.Member) (a Addr, ok bool) {
	host, port, _ := strings.CutLast(m.Address, ":")
	n, err := strconv.ParseUint(port, 10, 16)
	return Addr{Host: strings.Trim(host, "[]"), Port: int(n)}, err == nil && n != 0
}

func (r *Claim) code(c *codec) {
	c.ref(&r.Ref)
	c.number(&r.After)
	c.canvass(&r.Canvass)
}

func (r *Issue) code(c *codec) {
	c.ref(&r.Ref)
	c.set(&r.Set)
	c.text(&r.Why)
}

func (r *Release) code(c *codec) {
	c.ref(&r.Ref)
	c.number(&r.After)
}

func (c *codec) number(n *syncset.Number) {
	c.uint(&n.Round)
	c.uint(&n.Group)
	c.uint(&n.Count)
}

func (c *codec) set(s *syncset.Set) {
	c.number(&s.Number)
	each(c, &s.Members, func(m *syncset.Member) {
		c.text(&m.Address)
		c.text(&m.Run)
		c.text(&m.Data)
		c.number(&m.Since)
	})
}

func (c *codec) canvass(v *Canvass) {
	c.number(&v.Number)
	c.number(&v.Base)
	c.text(&v.Incumbent)
	each(c, &v.Asked, c.copy)
	c.text(&v.Doubt)
	c.bool(&v.Forced)
}
