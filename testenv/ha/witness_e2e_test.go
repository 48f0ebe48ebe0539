//go:build e2e

package ha_test

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"valkey/testenv"
)

// verdict is the kind of anomaly that a checking client (a witness) has noticed.
type verdict string

const (
	lostWrite    verdict = "lost"
	doubledWrite verdict = "doubled"
	wrongReply   verdict = "wrong replies"
	errorReply   verdict = "errors"
	closedEarly  verdict = "closed"
	unanswered   verdict = "unanswered"
	// The remaining verdicts are counted, but do not fail the test.
	closedSubscriber verdict = "closed subscribers"
	closedAfterTwo   verdict = "closed with a request that met two faults"
)

var verdicts = []verdict{
	lostWrite, doubledWrite, wrongReply, errorReply, closedEarly, unanswered, closedSubscriber, closedAfterTwo,
}

type finding struct {
	verdict verdict
	text    string
}

// witness is a checking client with private keys, so it knows every reply in advance. It never reconnects or retries.
// Its first finding (an anomaly) ends it: from then on its requests do nothing.
type witness struct {
	*jury
	*seat
	key string
	// pace is the witness's mean pause between two steps.
	pace time.Duration
	// first and second are the client's connections. Only some request patterns (habits) use a second.
	first, second *line

	// sent and answered count the increments of the counter at key that were sent, and that were answered.
	sent, answered int
	// stepBegan is when the current step began.
	stepBegan time.Time
	// note is free for the habit (the client's pattern of requests) to keep state in, from its begin function on.
	note    string
	finding atomic.Pointer[finding]
}

func (w *witness) sound() bool { return w.finding.Load() == nil }

func (w *witness) find(v verdict, format string, args ...any) {
	w.finding.CompareAndSwap(nil, &finding{v, fmt.Sprintf("%s: %.300s", w.key, fmt.Sprintf(format, args...))})
}

// other returns the name of an additional key of this witness.
func (w *witness) other(name string) string { return w.key + ":" + name }

// next counts an increment that is about to be sent, and returns the reply that it must get.
func (w *witness) next() int {
	w.sent++
	return w.sent
}

// judgeCount records a finding unless reply, the value of a counter, is between least and most.
func (w *witness) judgeCount(what string, reply any, least, most int) {
	got, err := strconv.Atoi(fmt.Sprint(reply))
	if _, absent := reply.(testenv.Null); absent {
		got, err = 0, nil
	}
	switch {
	case err != nil:
		w.find(wrongReply, "%s is %v, not %d", what, reply, most)
	case got < least:
		w.find(lostWrite, "%s is %d, not %d", what, got, least)
	case got > most:
		w.find(doubledWrite, "%s is %d, not %d", what, got, most)
	}
}

// judgeItem compares an item of a queue, whose items are rising numbers, with the one that is due.
func (w *witness) judgeItem(reply any, due int) {
	got, err := strconv.Atoi(fmt.Sprint(reply))
	_, absent := reply.(testenv.Null)
	switch {
	case absent, err == nil && got > due:
		w.find(lostWrite, "item %d is due, and %v comes", due, reply)
	case err != nil:
		w.find(wrongReply, "item %d is due, and %v comes", due, reply)
	case got < due:
		w.find(doubledWrite, "item %d is due, and %d comes again", due, got)
	}
}

// line is a connection of a witness. One goroutine may write to it while another reads.
type line struct {
	w *witness
	// client is nil if the front port could not be reached.
	client *testenv.Client
	queued []byte
	// closure is the kind of anomaly to record if the connection is closed.
	closure verdict
}

func (w *witness) connect() *line {
	client, err := w.front.Dial(testenv.Patience)
	if err != nil {
		w.find(closedEarly, "connect: %v", err)
	}
	return &line{w: w, client: client, closure: closedEarly}
}

func (l *line) close() {
	if l != nil && l.client != nil {
		l.client.Close()
	}
}

// queue adds a request to the next write.
func (l *line) queue(words ...any) { l.queued = testenv.AppendCommand(l.queued, words...) }

// send writes the queued requests and one more.
func (l *line) send(words ...any) *line {
	l.queue(words...)
	if l.w.sound() {
		l.judgeFailure(l.client.Send(l.queued))
	}
	l.queued = l.queued[:0]
	return l
}

func (l *line) judgeFailure(err error) {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		l.w.find(unanswered, "%v", err)
	case err != nil:
		l.w.find(l.closure, "%v", err)
	}
}

// read returns the next reply, or nil after a finding.
func (l *line) read() any { return l.readWithin(testenv.Patience) }

func (l *line) readWithin(limit time.Duration) any {
	if !l.w.sound() {
		return nil
	}
	reply, err := l.client.ReadWithin(limit)
	l.judgeFailure(err)
	if text, failed := reply.(testenv.Error); failed {
		l.w.find(errorReply, "%s", text)
	}
	if message, isPush := reply.(testenv.Push); isPush {
		return []any(message)
	}
	return reply
}

// expect reads replies, which must print as the wanted ones do.
func (l *line) expect(replies ...any) {
	for _, want := range replies {
		if got := l.read(); fmt.Sprint(got) != fmt.Sprint(want) {
			l.w.find(wrongReply, "got %.100s, want %.100s", fmt.Sprint(got), fmt.Sprint(want))
		}
	}
}

// expectCounts reads one reply for each of counts, and checks that it is that value of the counter.
func (l *line) expectCounts(counts ...int) {
	for _, want := range counts {
		l.w.judgeCount("a reply's count", l.read(), want, want)
	}
}

// part returns the element of nested arrays at the indexes in path. If the path does not exist, it returns the value
// that it has reached, which no check accepts.
func part(reply any, path ...int) any {
	for _, i := range path {
		items, _ := reply.([]any)
		if i >= len(items) {
			break
		}
		reply = items[i]
	}
	return reply
}
