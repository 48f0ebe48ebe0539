package syncset

import (
	"strings"
	"time"
)

// Verb is what an order wants.
type Verb string

// Every order is answered with a report, whether or not the server obeys it.
const (
	Ask   Verb = "ask"   // nothing but the report
	Named Verb = "named" // the same, and it says that some sentinel sends the primary's clients to this server
	Claim Verb = "claim" // a pledge to lead no set of a lower claim
	Lead  Verb = "lead"  // that the server become the primary of a set; it implies REPLICAOF NO ONE
	Renew Verb = "renew" // that a process take its run id as its data id, since another server has the same

	// Detach has a replica stop reading its primary's stream for DetachFor, while a successor is chosen.
	Detach Verb = "detach"
	// Yield tells a server that the group no longer needs its last writes, so it may take a copy that lacks them.
	Yield Verb = "yield"
)

// DetachFor is how long a detached replica waits for a new primary before it returns to the old one.
const DetachFor = 2 * Lease

// Order is the word of "SLAVEOF SYNC". Orders may be lost, late or repeated.
type Order struct {
	Verb  Verb
	Claim Number   // with Claim
	Set   Set      // with Lead
	Run   string   // with Renew
	Last  Number   // with Detach: the last set that was issued
	Stake Position // with Yield: the stake that the server has reported

	// Hint may come with Ask and Named, for a server whose report has TakesHints. It is how soon the sentinel can find
	// a primary down, and so the lease that would not delay a successor. With 0 the order has no hint.
	Hint time.Duration
}

// Command is the order as a sentinel sends it.
func (o Order) Command() []string { return []string{"SLAVEOF", "SYNC", o.String()} }

// String is ask[:<ms>], named[:<ms>], claim:<number>, lead:<set>, renew:<run>, detach:<number> or yield:<position>.
func (o Order) String() string {
	switch o.Verb {
	case Claim:
		return string(Claim) + ":" + o.Claim.String()
	case Lead:
		return string(Lead) + ":" + o.Set.String()
	case Renew:
		return string(Renew) + ":" + o.Run
	case Detach:
		return string(Detach) + ":" + o.Last.String()
	case Yield:
		return string(Yield) + ":" + o.Stake.String()
	default:
		if o.Hint != 0 {
			return string(o.Verb) + ":" + FormatLease(o.Hint)
		}
		return string(o.Verb)
	}
}

// IsOrder reports whether the arguments of REPLICAOF are meant as an order, and not as the port of a host named sync.
func IsOrder(host, word string) bool {
	return strings.EqualFold(host, "sync") && word != "" && 'a' <= word[0] && word[0] <= 'z'
}

// ParseOrder reads what [Order.String] writes.
func ParseOrder(word string) (Order, error) {
	verb, rest, _ := strings.Cut(word, ":")
	o := Order{Verb: Verb(verb)}
	var err error
	switch {
	case word == string(Ask), word == string(Named):
	case (o.Verb == Ask || o.Verb == Named) && rest != "":
		o.Hint, err = ParseLease(rest)
	case o.Verb == Claim:
		if o.Claim, err = ParseNumber(rest); err == nil && (o.Claim.Round == 0 || o.Claim.Count != 0) {
			err = errClaim
		}
	case o.Verb == Lead:
		if o.Set, err = ParseSet(rest); err == nil && (len(o.Set.Members) == 0 || o.Set.Number.Count == 0) {
			err = errLead
		}
	case o.Verb == Renew && isToken(rest):
		o.Run = rest
	case o.Verb == Detach:
		o.Last, err = ParseNumber(rest)
	case o.Verb == Yield:
		o.Stake, err = ParsePosition(rest)
	default:
		err = errOrder
	}
	if err != nil {
		return Order{}, err
	}
	return o, nil
}
