package sim

import (
	"cmp"
	"slices"
)

// exemption names a situation in which a check tolerates a violation. The simulator establishes each from its own
// servers, disks and network. The table in doc.go gives the reasons.
type exemption string

const (
	noExemption exemption = ""

	dataGone       exemption = "data-gone"
	unproven       exemption = "unproven-copy"
	stockElects    exemption = "stock-elects"
	firstBoot      exemption = "first-boot"
	votesElsewhere exemption = "votes-elsewhere"
	untrustedVotes exemption = "untrusted-votes"
	orderRefused   exemption = "order-refused"
	neverHeard     exemption = "never-heard"
	operatorsPick  exemption = "operators-pick"
	oneRoundTrip   exemption = "one-round-trip"
	outcomeLost    exemption = "outcome-lost"
	firstPickDown  exemption = "first-pick-down"
	bootedApart    exemption = "booted-apart"
	splitAtBoot    exemption = "split-at-boot"
	splitByStock   exemption = "split-by-stock"
	reusedAddress  exemption = "reused-address"
	guestGroup     exemption = "guest-group"
	notAdmitted    exemption = "not-admitted"
	newerElsewhere exemption = "newer-elsewhere"
	besideStock    exemption = "beside-stock"
	forgotten      exemption = "forgotten"
	heldBack       exemption = "held-back"
	clockJumped    exemption = "clock-jumped"
	rejectedAlone  exemption = "rejected-alone"
	rescued        exemption = "rescued"
	replicaCycle   exemption = "replica-cycle"
	primaryUnknown exemption = "primary-unknown"
	voidedByForce  exemption = "voided-by-force"
	notInSync      exemption = "not-in-sync"
	noSooner       exemption = "no-sooner"
	forked         exemption = "forked"
	historyChosen  exemption = "history-chosen"
	lossUnseen     exemption = "loss-unseen"
	allDestroyed   exemption = "copies-destroyed"
	damageAccepted exemption = "damage-accepted"
	memberReplaced exemption = "member-replaced"
	strictOff      exemption = "strict-off"
	regrouped      exemption = "regrouped"
	placeLost      exemption = "place-lost"
	falseWitness   exemption = "false-witness"
	noRoom         exemption = "no-room"
	loneLost       exemption = "lone-lost"

	noReceipts      exemption = "no-receipts"
	pointLacking    exemption = "point-lacking"
	lineBroken      exemption = "line-broken"
	pastLimit       exemption = "past-limit"
	receiptsExpired exemption = "receipts-expired"
	twoCrashes      exemption = "two-crashes"
)

var exemptions = []exemption{
	heldBack, clockJumped, rejectedAlone,
	dataGone, unproven, stockElects, firstBoot, votesElsewhere, orderRefused, neverHeard, operatorsPick, oneRoundTrip,
	outcomeLost, firstPickDown, bootedApart, guestGroup, notAdmitted, newerElsewhere, besideStock, forgotten, rescued,
	reusedAddress, splitAtBoot, splitByStock, untrustedVotes, replicaCycle, primaryUnknown, voidedByForce, notInSync,
	forked, historyChosen, lossUnseen, allDestroyed, damageAccepted, memberReplaced, strictOff, regrouped, noSooner,
	placeLost, falseWitness, noReceipts, pointLacking, lineBroken, pastLimit, receiptsExpired, twoCrashes, noRoom,
	loneLost,
}

// failUnless fails the run with a violation of r, unless e is an exemption that is not denied. In that case it records
// that e was used.
func (c *checker) failUnless(r rule, e exemption, format string, args ...any) {
	if e == noExemption || e == c.denied {
		c.fail(r, format, args...)
		return
	}
	c.exempted[e] = true
}

// when returns e if holds is true, and noExemption otherwise.
func (e exemption) when(holds bool) exemption {
	if holds {
		return e
	}
	return noExemption
}

// The checks in needOneGroup assume that a sentinel group never returns once it has been replaced. The checks in
// needAllStrict assume that all servers of a strict fleet are in strict mode.
var (
	needOneGroup  = []rule{oneGroup, oneAuthority, epochsGrow}
	needAllStrict = []rule{keepsServing}
)

// voidedByOperator reports whether an operator's action has removed an assumption that rule r depends on. If so, it
// records the exemption.
func (c *checker) voidedByOperator(r rule) bool {
	e := cmp.Or(
		regrouped.when(c.regrouped && slices.Contains(needOneGroup, r)),
		strictOff.when(c.promises.offAt > 0 && c.f.Now-c.promises.offAt < patience && slices.Contains(needAllStrict, r)))
	if e == noExemption || e == c.denied {
		return false
	}
	c.exempted[e] = true
	return true
}
