package hashes

import (
	"math"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/block"
	"valkey/store/sample"
)

// HRandField replies fields by chance.
var HRandField = engine.Command{
	Spec: command.Spec{
		Name: "hrandfield", Group: command.GroupHash, Since: "6.2.0",
		Complexity: "O(N) for N fields returned",
		Summary:    "Returns random fields of a hash.",
		Arity:      -2,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Block("options", command.Int("count"), command.Token("withvalues", "WITHVALUES").Opt()).Opt(),
		},
		Tips: []string{"nondeterministic_output"},
	},
	Run: hRandField,
}

const (
	// randomTries is how often a field is drawn before all are looked through for one whose time has not passed.
	randomTries = 100
	// drawShare is the share of fields, one in so many, up to which distinct ones are drawn, with so many tries for each;
	// more are sampled on a walk.
	drawShare = 3
	drawTries = 10
)

func hRandField(c *engine.Call) error {
	count, withValues := int64(0), false
	if len(c.Argv) > 2 {
		var err error
		if count, err = c.DrawCount(2); err != nil {
			return err
		}
		if len(c.Argv) > 4 || len(c.Argv) == 4 && !c.Is(3, "withvalues") {
			return engine.ErrSyntax
		}
		withValues = len(c.Argv) == 4
		if withValues && (count < -math.MaxInt64/2 || count > math.MaxInt64/2) {
			return engine.ErrRange
		}
	}
	v, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	if len(c.Argv) == 2 {
		p := picker{v: v}
		if e, ok := p.next(c); ok {
			c.Reply.Bulk(e.Key)
		} else {
			c.Reply.Null()
		}
		return nil
	}
	r := randomReply{c: c, withValues: withValues}
	mark := c.Reply.Later()
	switch k, lasting := v.hash.Lasting(); {
	case !v.has || count == 0:
	case lasting && count < 0:
		r.repeatedOf(&k, -count)
	case lasting:
		r.distinctOf(&k, int(min(count, int64(k.Len()))))
	case count < 0:
		r.repeated(&v, -count)
	default:
		r.distinct(&v, int(min(count, int64(v.hash.Len()))))
	}
	if withValues && c.Reply.Proto == 2 {
		r.n *= 2
	}
	c.Reply.EndArray(mark, r.n)
	return nil
}

// picker draws fields, each with the same probability.
type picker struct {
	v    view
	live []block.Element // collected once, if nearly all fields have expired
	room [2]block.Digits
}

func (p *picker) next(c *engine.Call) (e block.Element, ok bool) {
	if p.live == nil && p.v.has {
		for range randomTries {
			if e = p.v.hash.Random(c.Rand.Uint64(), &p.room); !p.v.past(e.Deadline) {
				return e, true
			}
		}
		for e := range p.v.all {
			p.live = append(p.live, e)
		}
	}
	if len(p.live) == 0 {
		return e, false
	}
	return p.live[c.Rand.IntN(len(p.live))], true
}

// sample returns n distinct fields, or all if there are not as many, every choice with the same probability.
// The hash must be volatile, since the fields of another do not outlast the walk.
func (v *view) sample(c *engine.Call, n int) []block.Element {
	out := make([]block.Element, 0, n)
	seen := 0
	for e := range v.all {
		seen++
		if len(out) < n {
			out = append(out, e)
		} else if i := c.Rand.IntN(seen); i < n {
			out[i] = e
		}
	}
	return out
}

// randomReply writes fields.
type randomReply struct {
	c          *engine.Call
	withValues bool
	n          int
}

func (r *randomReply) add(e block.Element) {
	if r.withValues && r.c.Reply.Proto > 2 {
		r.c.Reply.Array(2)
	}
	r.c.Reply.Bulk(e.Key)
	if r.withValues {
		r.c.Reply.Bulk(e.Value)
	}
	r.n++
}

// addNext is add for the field after a cursor. It spells no value that the reply lacks.
func (r *randomReply) addNext(k *block.Block, at *block.Cursor) {
	var room block.Digits
	if r.withValues && r.c.Reply.Proto > 2 {
		r.c.Reply.Array(2)
	}
	r.c.Reply.Bulk(k.NextKey(at, &room))
	if r.withValues {
		r.c.Reply.Bulk(k.ValueBefore(*at, &room))
	}
	r.n++
}

// repeatedOf is repeated for a block without deadlines.
func (r *randomReply) repeatedOf(k *block.Block, count int64) {
	var index block.Index
	for k.Index(&index, count); count > 0 && !r.c.Overflowing(); count-- {
		at := k.CursorAt(&index, r.c.Rand.IntN(k.Len()))
		r.addNext(k, &at)
	}
}

// distinctOf is distinct for a block without deadlines, which has at least count fields.
func (r *randomReply) distinctOf(k *block.Block, count int) {
	var at block.Cursor
	for i := range sample.Ranks(r.c.Rand, count, k.Len()) {
		k.Seek(&at, i)
		r.addNext(k, &at)
	}
}

// repeated draws fields, the same one perhaps more than once.
func (r *randomReply) repeated(v *view, count int64) {
	p := picker{v: *v}
	for ; count > 0 && !r.c.Overflowing(); count-- {
		e, ok := p.next(r.c)
		if !ok {
			return
		}
		r.add(e)
	}
}

// distinct replies up to count different fields.
func (r *randomReply) distinct(v *view, count int) {
	if count == v.hash.Len() {
		for e := range v.all {
			r.add(e)
		}
		return
	}
	list := v.draw(r.c, count)
	if len(list) < count && !v.hash.Volatile() {
		left := v.hash.Len()
		for e := range v.all { // Knuth's algorithm S: each is taken with the chance that it needs
			if r.c.Rand.IntN(left) < count {
				r.add(e)
				count--
			}
			left--
			if count == 0 {
				break
			}
		}
		return
	}
	if len(list) < count { // too many to draw, or of too few whose time has not passed
		list = v.sample(r.c, count)
	}
	for _, e := range list {
		r.add(e)
	}
}

// draw returns n distinct fields, if they are a small share of all and soon found. The hash must not be dense, since
// the fields that it returns would share the room for their digits.
func (v *view) draw(c *engine.Call, n int) []block.Element {
	if n*drawShare > v.hash.Len() {
		return nil
	}
	list, drawn := make([]block.Element, 0, n), make(map[string]struct{}, n)
	var room [2]block.Digits
	for range drawTries * n {
		e := v.hash.Random(c.Rand.Uint64(), &room)
		if _, twice := drawn[string(e.Key)]; twice || v.past(e.Deadline) {
			continue
		}
		drawn[string(e.Key)] = struct{}{}
		if list = append(list, e); len(list) == n {
			break
		}
	}
	return list
}
