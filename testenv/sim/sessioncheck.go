package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"valkey/server/sessions/receipts"
)

// The clients of kept sessions, and their checks. They know what each server has executed on which data, and nothing of
// receipts. A request is a line with a verb and its index, and a reply is a line with the number of a run.

// verb is the first byte of a request.
type verb byte

const (
	verbRead   verb = 'r'
	verbWrite  verb = 'w'
	verbQuiet  verb = 'q' // This write has no reply.
	verbSelect verb = 's' // The request's index becomes the session's setting.
	verbPush   verb = 'u'
	verbPop    verb = 'p' // It blocks while the list is empty.
)

func (v verb) writes() bool { return v != verbRead && v != verbSelect }

// run is one execution of a request, on any server.
type run struct {
	number  int // It grows along every history.
	client  int
	index   int
	setting int  // The session had this one.
	before  *run // This was the last write of any kept session in the data.

	// Only a write has these.
	effect *effect
	listed int // So many elements are in the list after it.
}

// lastRun is the last write of a kept session in the data up to e.
func (e *effect) lastRun() *run {
	if e == nil {
		return nil
	}
	return e.run
}

// follows reports whether the history that ends with the write r includes another. nil is the empty history.
func (r *run) follows(other *run) bool {
	for other != nil && r != nil && r.number > other.number {
		r = r.before
	}
	return other == nil || r == other
}

// request is one that a client has sent.
type request struct {
	verb    verb
	index   int
	setting int // It has to run with this one.
	crashes int // So many processes have ended under the session since it was sent.
}

// keptClient is an application's connection.
type keptClient struct {
	k        *keptSessions
	id       int
	firstRun int // The client's own runs have at least this number.
	sent     int
	setting  int
	pending  []request
	partial  []byte // This is the beginning of the next reply.

	wrote      *run // The replies so far show this as its last write,
	saw        *run // and this as the last of anybody.
	answeredAt time.Duration
}

// pipelineMax is how many requests a client sends at once. It may send more before the last few are answered.
const pipelineMax = 6

// send now and then returns a pipeline. Its last request has a reply.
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

// judge says what is wrong with the next reply. It must be that of a run of the next request, on data that has each of
// the client's earlier writes once and none of its later ones. An answered write counts only as the very run that was
// answered, so each reply also proves that the earlier ones have survived.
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

// crashed notes that the process which had the session has ended.
func (c *keptClient) crashed() {
	for i := range c.pending {
		c.pending[i].crashes++
	}
}

// closed holds that the front port has a reason to close the connection.
func (c *keptClient) closed(excuse exemption) {
	c.k.f.Logf("client %d is closed: %s", c.id, excuse)
	c.k.seen[sessionClosed]++
	c.k.f.check.failUnless(staysOpen, excuse, "client %d is closed", c.id)
}

// footing is what was true when a server made a checkpoint. It travels with that, but no shell decides by it.
type footing struct {
	tenure    uint64
	committed *effect
	limited   bool // The session's trail keeps hardly any output.
}

// lineage is what a process has been told, by the events of the simulation and not by its table.
type lineage struct {
	tenures   []followed // It has followed these since its last break.
	committed *effect
	expired   int64 // The last expired receipt of those tenures ends here.
}

// followed is one primary's tenure, as far as a process has got its messages.
type followed struct {
	id    uint64
	until int64
}

// outlasted is how many primaries a session is promised to outlast. It is not the table's constant, which it checks.
const outlasted = 16

// excuse is why a primary need not know what a session has done behind a checkpoint.
func (h *host) excuse(at footing) exemption {
	tenures := h.line.tenures
	i := slices.IndexFunc(tenures, func(t followed) bool { return t.id == at.tenure })
	switch {
	case h.older || h.s.minSync == 0:
		return noReceipts
	case !h.s.last.has(at.committed):
		return pointLacking
	case i < 0 || tenures[i].until < at.committed.end:
		return lineBroken
	case at.limited || len(tenures)-i > outlasted:
		return pastLimit
	case h.line.expired >= at.committed.end:
		return receiptsExpired
	}
	return noExemption
}

// classify says which kinds of recovery a finding is, if it reaches the client.
func (h *host) classify(conn *keptConn, found receipts.Finding, inPlace bool) (kinds []sessionEvent) {
	g, tenures := &conn.greeting, h.line.tenures
	note := func(kind sessionEvent, applies bool) {
		if applies {
			kinds = append(kinds, kind)
		}
	}
	passed := len(tenures) - 1 - slices.IndexFunc(tenures, func(t followed) bool { return t.id == g.footing.tenure })
	ran, outstanding := int(found.Ran), len(g.input)
	note(recoveredUnrun, passed > 0 && ran == 0 && outstanding > 0)
	note(recoveredPartly, passed > 0 && ran > 0 && ran < outstanding)
	note(recoveredWholly, passed > 0 && ran > 0 && ran == outstanding)
	note(recoveredBlocked, passed > 0 && ran == 0 && g.recovery.Waiting > 0)
	note(recoveredPopped, passed > 0 && ran > 0 && g.recovery.Waiting > 0)
	note(recoveredInPlace, inPlace && ran > 0)
	note(recoveredLater, passed > 1 && ran > 0)
	note(recoveredAgain, conn.port.answers > 0 && ran > 0)
	conn.port.answers++
	return kinds
}
