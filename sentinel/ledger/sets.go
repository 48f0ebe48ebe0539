package ledger

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/frontend/syncset"
)

// roundMax is above every round that a claim may have to outbid.
const roundMax = 1 << 62

// Sync is what is agreed about a primary's in-sync set. It is zero for a primary that was never in strict mode.
type Sync struct {
	Set   syncset.Set // the last one that was issued; without members after a Release
	Claim *Canvass    // nil unless a claim awaits its pledges
}

// Top is the highest number that the ledger has given out.
func (s Sync) Top() syncset.Number {
	if s.Claim != nil {
		return s.Claim.Number
	}
	return s.Set.Number
}

// InForce reports whether there is a set with members.
func (s Sync) InForce() bool { return len(s.Set.Members) > 0 }

// Canvass is a claim that awaits the pledges of servers.
type Canvass struct {
	Number    syncset.Number
	Base      syncset.Number // the newest set that any server had shown
	Incumbent string         // the run id of that set's primary, "" if it has none
	Asked     []Copy         // the processes that have to pledge
	Doubt     string         // why acknowledged writes may be lost, "" if none can be
	Forced    bool           // an operator has passed over the servers that do not answer
}

// Claim begins a Canvass in place of any other. Its Number is a proposal: the round is raised above all that the ledger
// has given out, and to the entry's time in milliseconds.
type Claim struct {
	Ref
	After syncset.Number // Sync.Top, as the proposer knew it
	Canvass
}

// Issue names the next set: the first under the claim that awaits its pledges, or else the one after the last.
type Issue struct {
	Ref
	Set syncset.Set
	Why string
}

// Release says that the servers have left strict mode.
type Release struct {
	Ref
	After syncset.Number // Sync.Top, as the proposer knew it
}

// openSync is open for the records of this file. after, the number that the record builds on, has to be the latest.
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

// Addresses are those of a set's members, the primary first.
func Addresses(s syncset.Set) (list []string) {
	for _, m := range s.Members {
		list = append(list, m.Address)
	}
	return list
}

// AddrOf reads a member's address; ok is false if it is not what [Addr.String] writes.
func AddrOf(m syncset.Member) (a Addr, ok bool) {
	host, port, _ := cutLast(m.Address, ":")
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
