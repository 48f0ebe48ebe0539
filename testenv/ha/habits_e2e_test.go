//go:build e2e

package ha_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"valkey/testenv"
)

// habit is a pattern of requests that a witness, one of the test's clients, repeats in steps.
type habit struct {
	name string
	// paired gives the witness a second connection.
	paired bool
	// rare limits a test to two clients with this request pattern, because each is costly or more would add nothing.
	rare bool
	// dormant says that this request pattern has a single step, which lasts until the test stops its clients.
	dormant bool
	// begin is optional, and runs once before the first step.
	begin func(w *witness)
	// step performs the n-th step, counting from 1.
	step func(w *witness, n int)
}

// timedHabit is the request pattern whose step times measure the pause that a fault causes.
var timedHabit = &habit{name: "counter", step: increment}

var habits = []*habit{
	timedHabit,
	{name: "pipeline", step: readAroundWrites},
	{name: "unceasing", rare: true, step: sendWithoutWaiting},
	{name: "transaction", step: transactAtOnce},
	{name: "stepwise-transaction", step: transactStepwise},
	{name: "large-transaction", rare: true, step: transactMuch},
	{name: "watch", step: watchAlone},
	{name: "watch-conflict", paired: true, step: watchInVain},
	{name: "eval", step: evaluate},
	{name: "evalsha", begin: loadScript, step: evaluateBySHA},
	{name: "spop", step: popAtRandom},
	{name: "time", step: recordTime},
	{name: "large-read", rare: true, begin: storeLargeValue, step: readMuchSlowly},
	{name: "large-write", rare: true, begin: narrowWindow, step: writeForLargeReplies},
	{name: "blpop", paired: true, step: popBlocking},
	{name: "blmove", paired: true, step: moveBlocking},
	{name: "xreadgroup", paired: true, begin: createGroup, step: readAsGroup},
	{name: "xread", paired: true, begin: noteReaderID, step: readNewEntries},
	{name: "login", step: changeSettings},
	{name: "reply-off", step: writeUnanswered},
	{name: "short-lived", step: visit},
	{name: "pubsub", paired: true, begin: subscribe, step: publish},
	{name: "idle", rare: true, dormant: true, step: idle},
	{name: "long-blpop", paired: true, rare: true, dormant: true, step: popAtTheEnd},
	{name: "long-pipeline", paired: true, rare: true, dormant: true, step: writeAtTheEnd},
}

func increment(w *witness, _ int) { w.first.send("INCR", w.key).expectCounts(w.next()) }

// readAroundWrites mixes writes with reads whose replies would differ if the reads were executed again later.
func readAroundWrites(w *witness, _ int) {
	var counts []int
	for range 8 {
		w.first.queue("GET", w.key)
		w.first.queue("INCR", w.key)
		w.first.queue("GET", w.key)
		count := w.next()
		counts = append(counts, count-1, count, count)
	}
	w.first.send("GET", w.key).expectCounts(append(counts, w.sent)...)
}

// sendWithoutWaiting keeps sending without waiting for replies until fifty rounds are answered, so it keeps sending
// throughout a failover.
func sendWithoutWaiting(w *witness, _ int) {
	const rounds, unreadMax = 50, 20_000
	type round struct {
		count int
		sent  time.Time
	}
	due, enough := make(chan round, unreadMax), make(chan struct{})
	// This goroutine ends once the channel enough is closed, and the loop below waits for that.
	go func() {
		defer close(due)
		for {
			w.first.queue("GET", w.key)
			w.first.send("INCR", w.key)
			due <- round{w.next(), time.Now()}
			select {
			case <-enough:
				return
			case <-time.After(time.Millisecond):
			}
		}
	}()
	read := 0
	for r := range due {
		if w.sound() {
			w.stepBegan = r.sent
		}
		w.first.expectCounts(r.count-1, r.count)
		read++
		if read == rounds {
			close(enough)
		}
	}
}

func transactAtOnce(w *witness, _ int) {
	w.first.queue("MULTI")
	w.first.queue("GET", w.key)
	w.first.queue("INCR", w.key)
	w.first.send("EXEC").expect("OK", "QUEUED", "QUEUED")
	count, results := w.next(), w.first.read()
	w.judgeCount("the transaction's read", part(results, 0), count-1, count-1)
	w.judgeCount("the transaction's write", part(results, 1), count, count)
}

func transactStepwise(w *witness, _ int) {
	w.first.send("MULTI").expect("OK")
	w.first.send("INCR", w.key).expect("QUEUED")
	w.rest()
	w.first.send("INCR", w.key).expect("QUEUED")
	judgeIncrements(w, w.first.send("EXEC").read(), 2)
}

// transactMuch sends a transaction so large that it spans many socket reads.
func transactMuch(w *witness, _ int) {
	const increments = 200
	w.first.queue("MULTI")
	for range increments {
		w.first.queue("INCR", w.key)
	}
	w.first.queue("EXISTS", strings.Repeat("k", largeBytes/2))
	w.first.send("EXEC").expect("OK")
	w.first.expect(slices.Repeat([]any{"QUEUED"}, increments+1)...)
	judgeIncrements(w, w.first.read(), increments)
	w.dawdle()
}

func judgeIncrements(w *witness, results any, increments int) {
	for i := range increments {
		count := w.next()
		w.judgeCount("the transaction's write", part(results, i), count, count)
	}
}

// watchAlone retries a WATCH transaction on a key that no other client changes, until EXEC succeeds. Moving the session
// to a new primary may abort the transaction, which must then have had no effect.
func watchAlone(w *witness, _ int) {
	for w.sound() {
		w.first.queue("WATCH", w.key)
		w.first.send("GET", w.key).expect("OK")
		w.first.expectCounts(w.sent)
		w.rest()
		w.first.queue("MULTI")
		w.first.queue("INCR", w.key)
		w.first.send("EXEC").expect("OK", "QUEUED")
		if results := w.first.read(); results != testenv.Null("*-1") {
			judgeIncrements(w, results, 1)
			return
		}
	}
}

// watchInVain changes the watched key, so EXEC must fail whatever happens in between.
func watchInVain(w *witness, _ int) {
	w.first.send("WATCH", w.key).expect("OK")
	w.second.send("INCR", w.key).expectCounts(w.next())
	w.rest()
	w.first.queue("MULTI")
	w.first.queue("INCR", w.key)
	w.first.send("EXEC").expect("OK", "QUEUED", "*-1")
}

const counterScript = "return redis.call('INCR', KEYS[1])"

func evaluate(w *witness, _ int) {
	w.first.send("EVAL", counterScript, 1, w.key).expectCounts(w.next())
}

// loadScript loads a script that is unique to this client, so that no other client can put it into a server's cache.
func loadScript(w *witness) {
	w.note = fmt.Sprint(w.first.send("SCRIPT", "LOAD", counterScript+" -- "+w.key).read())
}

func evaluateBySHA(w *witness, _ int) {
	w.first.send("EVALSHA", w.note, 1, w.key).expectCounts(w.next())
}

// popAtRandom requires that SPOP's reply names exactly the members that were removed.
func popAtRandom(w *witness, _ int) {
	set, members := w.other("set"), []any{"a", "b", "c", "d", "e", "f", "g", "h"}
	w.first.send(append([]any{"SADD", set}, members...)...).expect(len(members))
	popped, _ := w.first.send("SPOP", set, 3).read().([]any)
	w.first.queue("SMEMBERS", set)
	left, _ := w.first.send("DEL", set).read().([]any)
	w.first.expect(1)
	all := slices.Concat(popped, left)
	isMissing := func(member any) bool { return !slices.Contains(all, member) }
	if len(popped) != 3 || len(all) != len(members) || slices.ContainsFunc(members, isMissing) {
		w.find(wrongReply, "SPOP has returned %v, and left %v", popped, left)
	}
}

// recordTime requires that replies which depend on the clock match the times that were stored.
func recordTime(w *witness, _ int) {
	const script = "local t = table.concat(redis.call('TIME'), '.') redis.call('APPEND', KEYS[1], t) return t"
	text, stream := w.other("time"), w.other("stream")
	w.first.queue("EVAL", script, 1, text)
	w.first.send("XADD", stream, "*", "f", "v")
	now, id := w.first.read(), w.first.read()
	w.first.queue("GET", text)
	w.first.queue("XRANGE", stream, "-", "+")
	w.first.send("DEL", text, stream).expect(now, fmt.Sprintf("[[%v [f v]]]", id), 2)
}

// largeBytes is more than the front port and the sockets hold for a client that does not read.
const largeBytes = 512 << 10

// largeValue returns a value that differs at every position and for every n, so that a wrongly reassembled reply is
// detected.
func largeValue(n, bytes int) string {
	var value []byte
	for len(value) < bytes {
		value = fmt.Appendf(value, "%d:%d ", n, len(value))
	}
	return string(value)
}

func narrowWindow(w *witness) {
	if w.sound() {
		w.first.judgeFailure(w.first.client.Conn().(*net.TCPConn).SetReadBuffer(64 << 10))
	}
}

func storeLargeValue(w *witness) {
	narrowWindow(w)
	w.note = largeValue(0, largeBytes)
	w.first.send("SET", w.other("large"), w.note).expect("OK")
}

// readMuchSlowly pipelines a GET of a large value, a write to that value, and another GET. It reads slowly, so that a
// fault finds the large replies half delivered.
func readMuchSlowly(w *witness, n int) {
	large, before, stamp := w.other("large"), w.note, fmt.Sprintf("%09d", n)
	at := n * len(stamp) % (largeBytes - len(stamp))
	w.note = before[:at] + stamp + before[at+len(stamp):]
	w.first.queue("GET", large)
	w.first.queue("SETRANGE", large, at, stamp)
	w.first.queue("INCR", w.key)
	w.first.send("GET", large)
	w.dawdle()
	w.first.expect(before, len(before))
	w.first.expectCounts(w.next())
	w.dawdle()
	w.first.expect(w.note)
}

// writeForLargeReplies sends writes whose large replies cannot be regenerated from the data.
func writeForLargeReplies(w *witness, n int) {
	const script = "return string.rep(redis.call('INCR', KEYS[1]) .. ' ', ARGV[1])"
	large, value := w.other("large"), largeValue(n, largeBytes/64)
	unit := fmt.Sprint(w.next(), " ")
	w.first.queue("SET", large, value)
	w.first.queue("EVAL", script, 1, w.key, largeBytes/len(unit))
	w.first.send("GETDEL", large)
	w.dawdle()
	w.first.expect("OK", strings.Repeat(unit, largeBytes/len(unit)), value)
}

// pushTwo pushes two items, so that a consumer notices the loss of the first without waiting.
func pushTwo(w *witness, n int) {
	w.second.send("RPUSH", w.other("queue"), 2*n-1, 2*n).expectCounts(2)
}

func popBlocking(w *witness, n int) {
	queue := w.other("queue")
	w.first.send("BLPOP", queue, 0)
	w.rest()
	pushTwo(w, n)
	w.judgeItem(part(w.first.read(), 1), 2*n-1)
	w.judgeItem(w.first.send("LPOP", queue).read(), 2*n)
}

// moveBlocking pipelines a blocking BLMOVE between two writes.
func moveBlocking(w *witness, n int) {
	queue, taken := w.other("queue"), w.other("taken")
	w.first.queue("INCR", w.key)
	w.first.queue("BLMOVE", queue, taken, "LEFT", "RIGHT", 3600)
	w.first.send("LPOP", queue).expectCounts(w.next())
	w.rest()
	pushTwo(w, n)
	w.judgeItem(w.first.read(), 2*n-1)
	w.judgeItem(w.first.read(), 2*n)
	w.first.send("LPOP", taken, 2).expect([]int{2*n - 1})
}

func createGroup(w *witness) {
	w.first.send("XGROUP", "CREATE", w.other("stream"), "group", "$", "MKSTREAM").expect("OK")
}

// addEntry returns the command that adds the n-th entry to the stream.
func addEntry(w *witness, n int) []any {
	return []any{"XADD", w.other("stream"), "MAXLEN", 1000, fmt.Sprint(n, "-0"), "n", n}
}

// firstEntry returns the number in the first entry of a reply to XREAD or XREADGROUP.
func firstEntry(reply any) any { return part(reply, 0, 1, 0, 1, 1) }

func readAsGroup(w *witness, n int) {
	stream := w.other("stream")
	request := []any{"XREADGROUP", "GROUP", "group", "reader", "COUNT", 1, "BLOCK", 0, "STREAMS", stream, ">"}
	older, newer := fmt.Sprint(2*n-1, "-0"), fmt.Sprint(2*n, "-0")
	w.first.send(request...)
	w.rest()
	w.second.queue(addEntry(w, 2*n-1)...)
	w.second.send(addEntry(w, 2*n)...).expect(older, newer)
	w.judgeItem(firstEntry(w.first.read()), 2*n-1)
	w.judgeItem(firstEntry(w.first.send(request...).read()), 2*n)
	w.first.queue("XACK", stream, "group", older, newer)
	w.first.send("XTRIM", stream, "MAXLEN", 0).expect(2, 2)
}

func noteReaderID(w *witness) { w.note = fmt.Sprint(w.first.send("CLIENT", "ID").read()) }

// readNewEntries blocks in XREAD with the id $, and must get the first entry that is added after it has blocked. So $
// must not be evaluated again after a failover.
func readNewEntries(w *witness, _ int) {
	stream := w.other("stream")
	w.first.send("XREAD", "BLOCK", 0, "STREAMS", stream, "$")
	due, arrived := w.sent+1, make(chan struct{})
	var reading sync.WaitGroup
	reading.Go(func() {
		defer close(arrived)
		w.judgeItem(firstEntry(w.first.read()), due)
	})
	defer reading.Wait()
	// If the reader never blocks, it records a finding itself, which ends this wait.
	_ = testenv.Poll(w.ctx, testenv.Patience, testenv.Until(func() bool {
		row := fmt.Sprint(w.second.send("CLIENT", "LIST", "ID", w.note).read())
		return strings.Contains(row, " flags=b") || !w.sound()
	}))
	w.rest()
	for w.sound() { // Keep adding entries, to wake a reader that has missed the first one.
		count := w.next()
		w.second.queue("INCR", w.key)
		w.second.send(addEntry(w, count)...).expectCounts(count)
		w.second.expect(fmt.Sprint(count, "-0"))
		select {
		case <-arrived:
			return
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// changeSettings changes the database, user and protocol in the same pipeline as a write, and checks them afterwards.
func changeSettings(w *witness, n int) {
	const databases = 3
	user, null := []string{"app", "other"}[n%2], []string{"$-1", "_"}[n/2%2]
	visits := (n + databases - 1) / databases
	w.first.queue("SELECT", 0)
	w.first.queue("INCR", w.key)
	w.first.queue("AUTH", user, "secret")
	w.first.queue("HELLO", 2+n/2%2, "SETNAME", n)
	w.first.queue("SELECT", 1+n%databases)
	w.first.send("INCR", w.key).expect("OK")
	w.first.expectCounts(w.next())
	w.first.expect("OK")
	w.first.read()
	w.first.expect("OK")
	w.first.expectCounts(visits)
	w.rest()
	w.first.queue("ACL", "WHOAMI")
	w.first.queue("CLIENT", "GETNAME")
	w.first.queue("GET", w.other("absent"))
	w.first.send("GET", w.key).expect(user, n, null, visits)
}

func writeUnanswered(w *witness, _ int) {
	w.first.queue("CLIENT", "REPLY", "OFF")
	w.first.send("INCR", w.key)
	w.next()
	w.rest()
	w.first.queue("INCR", w.key)
	w.next()
	w.first.queue("CLIENT", "REPLY", "ON")
	w.first.queue("CLIENT", "REPLY", "SKIP")
	w.first.queue("INCR", w.key)
	w.next()
	w.first.send("GET", w.key).expect("OK")
	w.first.expectCounts(w.sent)
}

// visit uses each connection for one write, and ends every other one with QUIT.
func visit(w *witness, n int) {
	w.first.close()
	w.first = w.connect()
	if n%2 == 0 {
		increment(w, n)
		return
	}
	w.first.queue("INCR", w.key)
	w.first.send("QUIT").expectCounts(w.next())
	w.first.expect("OK")
}

func subscribe(w *witness) {
	w.second.closure = closedSubscriber
	w.second.send("SUBSCRIBE", w.key).expect([]any{"subscribe", w.key, 1})
}

// publish sends one message alone, and one pipelined after a write. It ignores PUBLISH's replies, which need not count
// a subscriber whose session is moving to a new primary.
func publish(w *witness, n int) {
	w.first.send("PUBLISH", w.key, 2*n-1).read()
	w.first.queue("INCR", w.key)
	w.first.send("PUBLISH", w.key, 2*n).expectCounts(w.next())
	w.first.read()
	w.judgeItem(part(w.second.read(), 2), 2*n-1)
	w.judgeItem(part(w.second.read(), 2), 2*n)
}

func idle(w *witness, n int) {
	increment(w, n)
	<-w.dismissed
	w.stepBegan = time.Now()
	increment(w, n)
}

// longestRun is more than any test takes.
const longestRun = 1000 * time.Hour

// popAtTheEnd sends one BLPOP that stays blocked through every fault.
func popAtTheEnd(w *witness, n int) {
	w.first.send("BLPOP", w.other("queue"), 0)
	awaitLastItem(w, n)
}

// writeAtTheEnd is like popAtTheEnd, with a write pipelined after the BLPOP.
func writeAtTheEnd(w *witness, n int) {
	w.first.queue("BLPOP", w.other("queue"), 0)
	w.first.send("INCR", w.key)
	count := w.next()
	awaitLastItem(w, n)
	w.first.expectCounts(count)
}

// awaitLastItem waits for the reply to a blocked pop, and pushes the item for it only when the test stops its clients.
// It notices a closed connection at once.
func awaitLastItem(w *witness, n int) {
	arrived := make(chan struct{})
	// This goroutine ends when the reply arrives or the connection closes.
	go func() {
		defer close(arrived)
		w.judgeItem(part(w.first.readWithin(longestRun), 1), 2*n-1)
	}()
	select {
	case <-arrived:
		w.find(wrongReply, "the command has ended before its item was pushed")
	case <-w.dismissed:
		pushTwo(w, n)
	}
	select {
	case <-arrived:
	case <-time.After(testenv.Patience):
		w.find(unanswered, "the item has not arrived")
	}
}
