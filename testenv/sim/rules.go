package sim

import "fmt"

// rule is the name of a check. The table in doc.go says what each one verifies.
type rule string

const (
	equalLedgers  rule = "equal-ledgers"
	appliedOnce   rule = "applied-once"
	oneGroup      rule = "one-group"
	hasLeader     rule = "has-leader"
	freshReads    rule = "fresh-reads"
	caughtUp      rule = "caught-up"
	oneAddress    rule = "one-address"
	epochsGrow    rule = "epochs-grow"
	fencedSteps   rule = "fenced-steps"
	agreedOrders  rule = "agreed-orders"
	oneAuthority  rule = "one-authority"
	noStall       rule = "no-stall"
	discovery     rule = "discovery"
	bestCandidate rule = "best-candidate"
	nothingUnread rule = "nothing-unread"
	lateWrites    rule = "late-writes"
	epochTold     rule = "epoch-told"
	agreedAnswers rule = "agreed-answers"
	oldAnswers    rule = "old-answers"
	heldAnswers   rule = "held-answers"
	clientsTold   rule = "clients-told"
	refusalsTold  rule = "refusals-told"
	fleetsApart   rule = "fleets-apart"
	equalData     rule = "equal-data"
	savesInTime   rule = "saves-in-time"
	pauseHolds    rule = "pause-holds"
	budgetHolds   rule = "budget-holds"
	onTarget      rule = "on-target"
	noFalseCrash  rule = "no-false-crash"
	oneAnswer     rule = "one-answer"
	nothingLost   rule = "nothing-lost"
	freshValues   rule = "fresh-values"
	lossesTold    rule = "losses-told"
	writesResume  rule = "writes-resume"
	keepsServing  rule = "keeps-serving"
	nothingErased rule = "nothing-erased"
	bestSurvivor  rule = "best-survivor"
	outageTold    rule = "outage-told"
	wayBack       rule = "way-back"
	runsOnce      rule = "runs-once"
	staysOpen     rule = "stays-open"
)

// fail records a violation of r, unless the run has failed already or r does not apply. A violation in the neighbouring
// fleet, if there is one, fails the main fleet's run.
func (c *checker) fail(r rule, format string, args ...any) {
	switch {
	case c.f.site != 0:
		c.f.other.check.fail(r, "in the neighbour: "+format, args...)
	case c.voidedByOperator(r):
	case c.failed == "" && (c.only == "" || c.only == r):
		c.failed = string(r) + ": " + fmt.Sprintf(format, args...)
	}
}
