package args

import (
	"math"

	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/store"
)

// Lifetime identifies a command's expiry option, such as EX or KEEPTTL.
type Lifetime uint8

// The expiry options, in order: none given, EX, PX, EXAT, PXAT, KEEPTTL and PERSIST.
const (
	Unsaid Lifetime = iota
	InSeconds
	InMillis
	AtSeconds
	AtMillis
	KeepTTL
	Persist
)

// Expiry is the expiry option that a command was given. Time is the option's unparsed number, or nil if it takes none.
type Expiry struct {
	Lifetime Lifetime
	Time     []byte
}

// Allowed is the set of expiry options that a command accepts besides EX, PX, EXAT and PXAT.
type Allowed uint8

// The expiry options that only some commands accept.
const (
	AllowKeepTTL Allowed = 1 << iota
	AllowPersist
)

var lifetimeWords = [...]struct {
	word  string
	needs Allowed
	value bool
}{
	InSeconds: {word: "ex", value: true},
	InMillis:  {word: "px", value: true},
	AtSeconds: {word: "exat", value: true},
	AtMillis:  {word: "pxat", value: true},
	KeepTTL:   {word: "keepttl", needs: AllowKeepTTL},
	Persist:   {word: "persist", needs: AllowPersist},
}

// Take parses the expiry option at argument i, with its number, and returns the index of the last argument consumed. An
// option may be repeated. A second, different option or any other word is a syntax error.
func (e *Expiry) Take(c *session.Call, i int, a Allowed) (last int, err error) {
	l := lifetimeOf(c, i)
	if l == Unsaid || e.Lifetime != Unsaid && e.Lifetime != l {
		return i, session.ErrSyntax
	}
	w := &lifetimeWords[l]
	if w.needs&^a != 0 || w.value && i+1 == len(c.Argv) {
		return i, session.ErrSyntax
	}
	e.Lifetime = l
	if w.value {
		i++
		e.Time = c.Argv[i]
	}
	return i, nil
}

func lifetimeOf(c *session.Call, i int) Lifetime {
	for l := InSeconds; l <= Persist; l++ {
		if c.Is(i, lifetimeWords[l].word) {
			return l
		}
	}
	return Unsaid
}

// Timed reports whether the option sets an expiry time: EX, PX, EXAT or PXAT.
func (e *Expiry) Timed() bool { return e.Time != nil }

// Deadline returns the expiry time in Unix milliseconds. It returns store.KeepTTL for KEEPTTL, and store.NoExpire for
// PERSIST or no option.
func (e *Expiry) Deadline(c *session.Call) (int64, error) {
	switch {
	case e.Lifetime == KeepTTL:
		return store.KeepTTL, nil
	case !e.Timed():
		return store.NoExpire, nil
	}
	return Deadline(c, e.Time, e.Lifetime)
}

// Deadline converts arg, the number of the expiry option l, to Unix milliseconds. The number must be positive.
func Deadline(c *session.Call, arg []byte, l Lifetime) (int64, error) {
	n, ok := integer.Parse(arg)
	if !ok {
		return 0, session.ErrNotInteger
	}
	inSec := l == InSeconds || l == AtSeconds
	if n <= 0 || inSec && n > math.MaxInt64/1000 {
		return 0, ErrExpireTime(c)
	}
	if inSec {
		n *= 1000
	}
	if l == InSeconds || l == InMillis {
		if n > math.MaxInt64-c.Front.Wall().Ms() {
			return 0, ErrExpireTime(c)
		}
		n += c.Front.Wall().Ms()
	}
	return n, nil
}

// DeadlineConditions holds the NX, XX, GT and LT options of EXPIRE and related commands, which make a new expiry time
// depend on the current one.
type DeadlineConditions struct{ nx, xx, gt, lt bool }

// Parse reads the conditions from the arguments c.Argv[i:end].
func (o *DeadlineConditions) Parse(c *session.Call, i, end int) error {
	for ; i < end; i++ {
		switch {
		case c.Is(i, "nx"):
			o.nx = true
		case c.Is(i, "xx"):
			o.xx = true
		case c.Is(i, "gt"):
			o.gt = true
		case c.Is(i, "lt"):
			o.lt = true
		default:
			return errOption(c.Argv[i])
		}
	}
	switch {
	case o.nx && (o.xx || o.gt || o.lt):
		return errConditions
	case o.gt && o.lt:
		return errGTLT
	}
	return nil
}

// Hold reports whether the conditions allow the expiry time present to be replaced by at. store.NoExpire counts as
// infinitely late.
func (o *DeadlineConditions) Hold(present, at int64) bool {
	none := present == store.NoExpire
	switch {
	case o.nx && !none, o.xx && none:
		return false
	case o.gt && (none || at <= present):
		return false
	case o.lt && !none && at >= present:
		return false
	}
	return true
}
