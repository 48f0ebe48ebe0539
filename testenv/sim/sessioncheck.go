package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"valkey/protocol/keep"
)

// The clients of kept sessions, and their checks. The checks know what each server has executed on which data, and
// nothing of receipts. A request is a line with a verb and its index. A reply is a line with the number of the run (the
// execution) that produced it.

// verb is the first byte of a request, which says what kind of command it is.
type verb byte

const (
	verbRead   verb = 'r'
	verbWrite  verb = 'w'
	verbQuiet  verb = 'q' // A write without a reply.
	verbSelect verb = 's' // Like SELECT: the request's index becomes the session's setting.
	verbPush   verb = 'u'
	verbPop    verb = 'p' // Blocks while the list is empty.
)

func (v verb) writes() bool { return v != verbRead && v != verbSelect }

// run is one execution of a request, on any server.
type run struct {
	// number is the index in keptSessions.runs, so a later execution always has a higher number.
	number int
	client int
	index  int
	// setting is the session's setting (see verbSelect) at the time of the run.
	setting int
	// before is the latest write by any session in the data that the request ran on.
	before *run

	// effect is the request's command in the replication stream. Like listed, it matters only for a write.
	effect *effect
	// listed is the length of the list after the write.
	listed int
}

// lastRun returns the execution behind the latest write by a front port's client in the data up to e, or nil.
func (e *effect) lastRun() *run {
	if e == nil {
		return nil
	}
	return e.run
}

// follows reports whether the history that ends with the write r includes the write other. nil is the empty history.
func (r *run) follows(other *run) bool {
	for other != nil && r != nil && r.number > other.number {
		r = r.before
	}
	return other == nil || r == other
}

// request is a command that a client has sent and that is not answered yet.
type request struct {
	verb  verb
	index int
	// setting is the session setting that the request must run with.
	setting int
	// crashes counts the primaries that the session has lost without a hand-over since the request was sent.
	crashes int
}

// keptClient is an application's connection.
type keptClient struct {
	k  *keptSessions
	id int
	// firstRun is a lower bound for the indexes of this client's executions in keptSessions.runs.
	firstRun int
	sent     int
	setting  int
	pending  []request
	// partial is the part of the next reply that has arrived.
	partial []byte

	// wrote is the client's last write, according to the replies so far.
	wrote *run
	// saw is the latest write, by any client, that this client's replies have shown.
	saw        *run
	answeredAt time.Duration

	// footings has the truth about each recovery point that a server has sent to the client's session.
	footings map[recoveryPointID]footing
	// askedWith is the recovery token of the session's last recovery, and crashedWith that of the last one after a crash.
	askedWith, crashedWith keep.RecoveryToken
	// excuse is the exemption, if any, under which the session has been refused since its last reply.
	excuse exemption
}

// recoveryPointID tells a session's recovery points apart.
type recoveryPointID struct {
	token         keep.RecoveryToken
	point         keep.Point
	taken, output uint64
}

// pipelineMax is the most requests that a client sends at once. It may send more before the last few are answered.
const pipelineMax = 6

// send returns a new random pipeline now and then, and nil otherwise. The last request of a pipeline always has a
// reply. pops selects a mix with blocking pops.
func (c *keptClient) send(pops bool) (input []byte) {
	f := c.k.f
	if c.k.resting || len(c.pending) > pipelineMax/2 || !f.Chance(6) {
		return nil
	}
	verbs := []verb{verbQuiet, verbRead, verbRead, verbRead, verbWrite, verbWrite, verbSelect, verbPush}
	if pops {
		verbs = []verb{verbQuiet, verbRead, verbWrite, verbSelect, verbPop, verbPop, verbPop, verbPop}
	}
	for left := 1 + f.Rand.IntN(pipelineMax); left > 0; left-- {
		if left == 1 {
			verbs = verbs[1:]
		}
		c.sent++
		r := request{verb: verbs[f.Rand.IntN(len(verbs))], index: c.sent}
		if r.verb == verbSelect {
			c.setting = r.index
		}
		r.setting = c.setting
		c.pending = append(c.pending, r)
		input = fmt.Appendf(input, "%c%d\n", r.verb, r.index)
	}
	return input
}

// receive takes the next bytes from the front port.
func (c *keptClient) receive(output []byte) {
	c.partial = append(c.partial, output...)
	for {
		line, rest, whole := bytes.Cut(c.partial, []byte("\n"))
		if !whole {
			return
		}
		c.partial = rest
		if why := c.judge(atoi(string(line))); why != "" {
			c.k.f.check.fail(runsOnce, "client %d gets the reply %q: %s", c.id, line, why)
		}
	}
}

// judge returns what is wrong with the next reply, or "" if nothing is. The reply is number, the index of an execution
// in keptSessions.runs. That execution must be of the client's next request, on data that has each of the client's
// earlier writes once and none of its later ones. An answered write counts only if the data has the very execution that
// was answered, so each reply also proves that the earlier writes have survived.
func (c *keptClient) judge(number int) (why string) {
	quiet := slices.IndexFunc(c.pending, func(r request) bool { return r.verb != verbQuiet })
	if quiet < 0 || number >= len(c.k.runs) {
		return "nothing has asked for it"
	}
	unanswered, asked, r := c.pending[:quiet], c.pending[quiet], c.k.runs[number]
	c.pending = c.pending[quiet+1:]
	if r.client != c.id || r.index != asked.index || r.setting != asked.setting {
		return fmt.Sprintf("it is for request %d of client %d with setting %d, and not for %+v",
			r.index, r.client, r.setting, asked)
	}
	last := c.ownWrite(r.before)
	earlier := last
	for _, q := range slices.Backward(unanswered) {
		if earlier == nil || earlier.index != q.index || earlier.setting != q.setting {
			return fmt.Sprintf("request %d has run on data whose last write is not %+v", r.index, q)
		}
		earlier = c.ownWrite(earlier.before)
	}
	if earlier != c.wrote {
		return fmt.Sprintf("request %d has run after %+v, and not after %+v", r.index, earlier, c.wrote)
	}
	if !r.before.follows(c.saw) {
		return fmt.Sprintf("request %d has run on data without %+v, which the client has seen", r.index, c.saw)
	}
	c.wrote = last
	if asked.verb.writes() {
		c.wrote, c.saw = r, r
		r.effect.toldAt = cmp.Or(r.effect.toldAt, c.k.f.Now)
	} else if asked.verb == verbRead {
		c.saw = r.before
	}
	c.answeredAt = c.k.f.Now
	c.excuse = noExemption
	c.k.seen[replyChecked]++
	return ""
}

// ownWrite is the client's last write in the history that ends with r.
func (c *keptClient) ownWrite(r *run) *run {
	for ; r != nil && r.number >= c.firstRun; r = r.before {
		if r.client == c.id {
			return r
		}
	}
	return nil
}

// crashed records that the session has lost the primary that gave it token.
func (c *keptClient) crashed(token keep.RecoveryToken) {
	if token == c.crashedWith {
		return
	}
	c.crashedWith = token
	for i := range c.pending {
		c.pending[i].crashes++
	}
}

// closed is called when the front port closes the client's connection. That fails the stays-open check, unless excuse
// is an exemption that allows it.
func (c *keptClient) closed() {
	c.k.f.Logf("client %d is closed: %s", c.id, c.excuse)
	c.k.seen[sessionClosed]++
	c.k.f.check.failUnless(staysOpen, c.excuse, "client %d is closed", c.id)
}

// footing records the true state when a server sent a progress report: its primary term, and the last committed
// command. Only the checker uses it.
type footing struct {
	primaryTerm uint64
	committed   *effect
	// limited means that the server keeps only limitedOutput bytes of the session's output for replay.
	limited bool
}

// lineage is the checker's own account of which receipts (records that a session request has run) a process should
// have. It is derived from the simulation's events, not from the process's receipt table.
type lineage struct {
	// primaryTerms lists the primary terms that the process has followed without a break, oldest first.
	primaryTerms []followed
	committed    *effect
	// expired is the replication offset up to which receipts (records that a request has run) from these primary terms
	// have expired: the end of the write whose receipt expired last.
	expired int64
}

// followed identifies a primary term, and the offset up to which a process has received that primary's receipts.
type followed struct {
	id    uint64
	until int64
}

// outlasted is how many primaries a session is promised to outlast. It deliberately does not reuse the receipt table's
// constant, since it is there to check that.
const outlasted = 16

// excuse returns the exemption, if any, that allows this primary to refuse a session because it cannot tell which of
// the session's requests ran after the progress report at.
func (h *host) excuse(at footing) exemption {
	terms := h.line.primaryTerms
	i := slices.IndexFunc(terms, func(t followed) bool { return t.id == at.primaryTerm })
	switch {
	case h.older || h.s.minSync == 0:
		return noReceipts
	case !h.s.last.has(at.committed):
		return pointLacking
	case i < 0 || terms[i].until < at.committed.end:
		return lineBroken
	case at.limited || len(terms)-i > outlasted:
		return pastLimit
	case h.line.expired >= at.committed.end:
		return receiptsExpired
	}
	return noExemption
}

// classify returns the kinds of recovery that conn.found represents. inPlace means that this server still had the
// session.
func (h *host) classify(conn *keptConn, inPlace bool) (kinds []sessionEvent) {
	q, terms := conn.terms.Recovery, h.line.primaryTerms
	note := func(kind sessionEvent, applies bool) {
		if applies {
			kinds = append(kinds, kind)
		}
	}
	passed := len(terms) - 1 - slices.IndexFunc(terms, func(t followed) bool { return t.id == conn.footing().primaryTerm })
	if passed > 0 {
		conn.client.crashed(q.Token)
	}
	ran, outstanding := conn.found.Ran, conn.terms.Sent
	note(recoveredUnrun, passed > 0 && ran == 0 && outstanding > 0)
	note(recoveredPartly, passed > 0 && ran > 0 && ran < outstanding)
	note(recoveredWholly, passed > 0 && ran > 0 && ran == outstanding)
	note(recoveredBlocked, passed > 0 && ran == 0 && q.Waiting > 0)
	note(recoveredPopped, passed > 0 && ran > 0 && q.Waiting > 0)
	note(recoveredInPlace, inPlace && ran > 0)
	note(recoveredLater, passed > 1 && ran > 0)
	note(recoveredAgain, conn.client.askedWith == q.Token && ran > 0)
	conn.client.askedWith = q.Token
	return kinds
}
