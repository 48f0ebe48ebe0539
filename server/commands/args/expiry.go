package args

import (
	"math"

	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/store"
)

// Lifetime is what a word says becomes of a deadline.
type Lifetime uint8

// The lifetimes: EX, PX, EXAT and PXAT with a number, KEEPTTL, PERSIST.
const (
	Unsaid Lifetime = iota
	InSeconds
	InMillis
	AtSeconds
	AtMillis
	KeepTTL
	Persist
)

// Expiry is the word about a deadline that a command was given, with its number.
type Expiry struct {
	Lifetime Lifetime
	Time     []byte
}

// Allowed says which words a command knows beside the four that name a time.
type Allowed uint8

// The further words.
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

// Take reads the word at argument i, with its number, and returns the last argument that it took. Words exclude each
// other, repeating one is harmless. Anything else is a syntax error.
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

// Timed reports whether the word names a deadline.
func (e *Expiry) Timed() bool { return e.Time != nil }

// Deadline is the Unix time in milliseconds that the word names, or store.NoExpire or store.KeepTTL.
func (e *Expiry) Deadline(c *session.Call) (int64, error) {
	switch {
	case e.Lifetime == KeepTTL:
		return store.KeepTTL, nil
	case !e.Timed():
		return store.NoExpire, nil
	}
	return Deadline(c, e.Time, e.Lifetime)
}

// Deadline reads a time of a kind: it must lie after 1970.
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

// DeadlineConditions tie a new deadline to the one there is: NX, XX, GT and LT of EXPIRE and its kin.
type DeadlineConditions struct{ nx, xx, gt, lt bool }

// Parse reads the conditions from argument i on and before another.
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

// Hold compares a deadline with the one there is; what has none lives for ever.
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
