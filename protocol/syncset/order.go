package syncset

import (
	"strconv"
	"strings"
	"time"
)

// Verb is the kind of an Order.
type Verb string

// The verbs. Every order is answered with a Report, whether or not the server obeys it.
const (
	// Ask only requests the report.
	Ask Verb = "ask"
	// Named is like Ask, and also tells the server that some sentinel names it to clients as the primary.
	Named Verb = "named"
	// Claim asks the server to accept a claim (a group's numbered right to issue in-sync sets), and so to promise that it
	// will lead no set issued under a lower claim.
	Claim Verb = "claim"
	// Choose is like Claim, for a claim by which an operator's FORCE keeps the data of a primary outside strict mode. That
	// process also records the choice in its data; see [Set.IsChoice].
	Choose Verb = "choose"
	// Lead tells the server to become the primary of an in-sync set. It implies REPLICAOF NO ONE.
	Lead Verb = "lead"
	// Renew tells a process to take its run id as its new data id (the identity of its copy of the data), since another
	// server has the same data id.
	Renew Verb = "renew"

	// Detach tells a replica to stop reading its primary's stream for DetachFor, while a successor is chosen.
	Detach Verb = "detach"
	// Attach tells a replica whose report has Detached to return to its primary now, since the failover is over.
	Attach Verb = "attach"
	// Yield tells a server that the group no longer needs its last writes, so it may accept a full sync that lacks them.
	Yield Verb = "yield"
)

// DetachFor is how long a detached replica waits for a new primary before it returns to the old one.
const DetachFor = 2 * Lease

// SilenceMax is the longest [Order.Silence], and what a server assumes without one. It is the default of
// down-after-milliseconds.
const SilenceMax = 30 * time.Second

// Advice tells a server what the health of the others means for it. Without any, an ill server acts as Valkey does.
type Advice string

const (
	// Covered says that the fleet would make up for this server's illness. An ill primary then holds writes back for its
	// successor, and a replica with a failed disk goes on in memory.
	Covered Advice = "covered"
	// ReadOnly tells a primary that too few in-sync replicas can write their AOF.
	ReadOnly Advice = "readonly"
)

// Order is a sentinel's instruction to a server, sent as the last argument of "SLAVEOF SYNC". Orders may be lost, late
// or repeated.
type Order struct {
	Verb Verb
	// Claim, for the verbs Claim and Choose, is the number of the claim (the right to issue in-sync sets) that the server
	// is asked to accept.
	Claim Number
	// Set is the in-sync set to lead, for Lead.
	Set Set
	// Run, for the verbs Renew and Choose, is the run id of the process that is meant.
	Run string
	// Last, for the verb Detach, is the number of the last in-sync set that was issued.
	Last Number
	// Stake, for the verb Yield, is the position of the last writes that the server is to give up; see Report.Stake.
	Stake Position

	// Hint may come with the verbs Ask and Named, for a server whose report has TakesHints. It is how soon the sentinel
	// can detect that a primary is down, and so the longest lease (a primary's right to serve data) that would not delay a
	// failover. 0 means no hint.
	Hint time.Duration
	// Silence may come with Hint, for a server whose report has TakesSilence. It is how soon the sentinel gives up a
	// silent primary, in whole milliseconds up to SilenceMax.
	Silence time.Duration
	// Advice may come with Silence, for a server whose report has TakesAdvice.
	Advice Advice
}

// Command is the order as a sentinel sends it.
func (o Order) Command() []string { return []string{"SLAVEOF", "SYNC", o.String()} }

// String is ask[:<hints>], named[:<hints>], claim:<number>, choose:<number>,<run>, lead:<set>, renew:<run>,
// detach:<number>, attach or yield:<position>. The hints are <lease>[,<silence>[,<advice>]], with times in
// milliseconds.
func (o Order) String() string {
	switch o.Verb {
	case Claim:
		return string(Claim) + ":" + o.Claim.String()
	case Choose:
		return string(Choose) + ":" + o.Claim.String() + "," + o.Run
	case Lead:
		return string(Lead) + ":" + o.Set.String()
	case Renew:
		return string(Renew) + ":" + o.Run
	case Detach:
		return string(Detach) + ":" + o.Last.String()
	case Yield:
		return string(Yield) + ":" + o.Stake.String()
	default:
		return string(o.Verb) + o.hints()
	}
}

func (o Order) hints() (text string) {
	if o.Hint != 0 {
		text = ":" + FormatLease(o.Hint)
	}
	if o.Silence != 0 {
		text += "," + strconv.FormatInt(o.Silence.Milliseconds(), 10)
	}
	if o.Advice != "" {
		text += "," + string(o.Advice)
	}
	return text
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
	case word == string(Ask), word == string(Named), word == string(Attach):
	case (o.Verb == Ask || o.Verb == Named) && rest != "":
		err = o.parseHints(rest)
	case o.Verb == Claim:
		o.Claim, err = parseClaim(rest)
	case o.Verb == Choose:
		rest, o.Run, _ = strings.Cut(rest, ",")
		if o.Claim, err = parseClaim(rest); err == nil && !isToken(o.Run) {
			err = errOrder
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

func parseClaim(text string) (Number, error) {
	n, err := ParseNumber(text)
	if err == nil && (n.Round == 0 || n.Count != 0) {
		err = errClaim
	}
	return n, err
}

func (o *Order) parseHints(text string) (err error) {
	lease, rest, hasSilence := strings.Cut(text, ",")
	if o.Hint, err = ParseLease(lease); err != nil || !hasSilence {
		return err
	}
	silence, advice, hasAdvice := strings.Cut(rest, ",")
	ms, _ := strconv.ParseInt(silence, 10, 64) // After an error, ms is out of range.
	if ms <= 0 || ms > SilenceMax.Milliseconds() || strconv.FormatInt(ms, 10) != silence {
		return errOrder
	}
	o.Silence, o.Advice = time.Duration(ms)*time.Millisecond, Advice(advice)
	if hasAdvice && o.Advice != Covered && o.Advice != ReadOnly {
		return errOrder
	}
	return nil
}
