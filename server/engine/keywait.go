package engine

import (
	"container/list"
	"slices"
	"strings"

	"valkey/frontend/session"
	"valkey/store"
)

// keyWaits are the clients that wait for keys. A client waits for a value of one type, so a SET never wakes a BLPOP.
// When there is one, the clients of its queue run their commands again, first come, first served, for as
// long as it is there: nothing is handed over directly, a command finds its data itself or queues up again.
type keyWaits struct {
	queues map[waitKey]*waitQueue
	names  int          // keys that clients wait for, whatever the type
	ready  []*waitQueue // in the order in which their keys became so
	next   *list.Element
	round  uint64 // counts the times that a queue was served
	onGone int    // queues in which a client waits for the key's end
	alarm  int64  // when the alarms of the queues are looked at next, Unix ms; 0 if there are none
}

type waitKey struct {
	db   int
	typ  store.Type
	name string
}

// waitQueue are the clients that wait for a type of value at a key, in the order in which they came.
type waitQueue struct {
	waitKey
	waits  list.List // of *keyWait
	onGone int       // of them, those that wait for its end
	ready  bool
	alarm  int64 // when it is served though its key has not changed, Unix ms; 0 for never
}

// keyWait is a place in a queue.
type keyWait struct {
	waiter
	queue *waitQueue
	round uint64 // in which the client last went to the end of the queue
}

func (t *keyWaits) anyReady() bool { return len(t.ready) > 0 }

// join puts a client into the queue of each of its keys.
func (t *keyWaits) join(w waiter, o BlockOptions) {
	w.block.OnGone = o.OnGone
	for _, name := range o.Keys {
		k := waitKey{w.client.DB, o.Type, string(name)}
		q := t.queues[k]
		if q == nil {
			if t.queues == nil {
				t.queues = make(map[waitKey]*waitQueue)
			}
			if !t.waited(k) {
				t.names++
			}
			q = &waitQueue{waitKey: k}
			t.queues[k] = q
		}
		if last := q.waits.Back(); last != nil && last.Value.(*keyWait).block == w.block {
			continue // the key was named twice
		}
		w.block.Queued = append(w.block.Queued, q.waits.PushBack(&keyWait{waiter: w, queue: q}))
		if o.OnGone {
			if q.onGone++; q.onGone == 1 {
				t.onGone++
			}
		}
	}
}

// waited reports whether a client waits for a key, whatever the type.
func (t *keyWaits) waited(k waitKey) bool {
	for k.typ = range store.Types {
		if t.queues[k] != nil {
			return true
		}
	}
	return false
}

// leave takes a client out of the queues.
func (t *keyWaits) leave(b *session.Block) {
	for _, el := range b.Queued {
		if el == t.next {
			t.next = el.Next()
		}
		q := el.Value.(*keyWait).queue
		q.waits.Remove(el)
		if b.OnGone {
			if q.onGone--; q.onGone == 0 {
				t.onGone--
			}
		}
		if q.waits.Len() == 0 {
			if delete(t.queues, q.waitKey); !t.waited(q.waitKey) {
				t.names--
			}
		}
	}
	b.Queued = nil
}

// requeue sends a client that has found nothing to the end of all its queues.
func (t *keyWaits) requeue(b *session.Block) {
	for _, el := range b.Queued {
		w := el.Value.(*keyWait)
		w.round = t.round
		w.queue.waits.MoveToBack(el)
	}
}

// signal notes that a key has something for the clients that wait for a type of value there.
func (t *keyWaits) signal(db int, name []byte, typ store.Type) {
	if q := t.queues[waitKey{db, typ, string(name)}]; q != nil {
		t.wake(q)
	}
}

func (t *keyWaits) wake(q *waitQueue) {
	if !q.ready {
		q.ready = true
		t.ready = append(t.ready, q)
	}
}

// signalGone wakes the clients that wait for the end of a key, if it no longer has what they wait for.
func (e *Engine) signalGone(db int, name []byte) {
	for typ := range store.Types {
		q := e.blocked.queues[waitKey{db, typ, string(name)}]
		if q != nil && q.onGone > 0 && !e.has(q) {
			e.blocked.wake(q)
		}
	}
}

// signalDB notes that every key of a database may have come or gone.
func (e *Engine) signalDB(db int) {
	var changed []*waitQueue
	for k, q := range e.blocked.queues {
		if k.db == db && (q.onGone > 0 || e.has(q)) {
			changed = append(changed, q)
		}
	}
	e.blocked.wakeAll(changed)
}

// wakeAll wakes queues in the order of their keys.
func (t *keyWaits) wakeAll(queues []*waitQueue) {
	slices.SortFunc(queues, func(a, b *waitQueue) int { return strings.Compare(a.name, b.name) })
	for _, q := range queues {
		t.wake(q)
	}
}

// earlier returns the earlier of two times, of which 0 is never.
func earlier(a, b int64) int64 {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// setAlarms has the queues of a wait served at its RetryAt.
func (t *keyWaits) setAlarms(db int, o *BlockOptions) {
	if o.RetryAt == 0 {
		return
	}
	for _, name := range o.Keys {
		if q := t.queues[waitKey{db, o.Type, string(name)}]; q != nil {
			q.alarm = earlier(q.alarm, o.RetryAt)
		}
	}
	t.alarm = earlier(t.alarm, o.RetryAt)
}

// alarmPauseMs is the least time between two looks at the alarms, each of which passes all queues.
const alarmPauseMs = 50

// ringAlarms serves the queues whose alarm is due, and returns when to look again, Unix ms, or 0.
func (e *Engine) ringAlarms() (nextMs int64) {
	t, now := &e.blocked, e.NowMs()
	if t.alarm == 0 || t.alarm > now {
		return t.alarm
	}
	var due []*waitQueue
	t.alarm = 0
	for _, q := range t.queues {
		if q.alarm != 0 && q.alarm <= now {
			q.alarm, due = 0, append(due, q)
		}
		t.alarm = earlier(t.alarm, q.alarm)
	}
	t.wakeAll(due)
	if e.serveReady(); t.alarm != 0 {
		t.alarm = max(t.alarm, now+alarmPauseMs)
	}
	return t.alarm
}

// has reports whether a queue's key has a value of its type whose time has not passed.
func (e *Engine) has(q *waitQueue) bool {
	name := []byte(q.name)
	en := e.Store.DB(q.db).Find(name, e.Store.Hash(name))
	return en.Exists() && en.Type() == q.typ && !e.Expired(en)
}

// serveReady serves the queues whose keys are ready, and those that become so through the commands that this runs.
func (e *Engine) serveReady() {
	t := &e.blocked
	for len(t.ready) > 0 {
		q := t.ready[0]
		t.ready = t.ready[1:]
		q.ready = false
		e.serve(q)
	}
	t.ready = nil
}

// serve runs the commands of a queue's clients, each once. Each may end the waits of others: leave then moves the next
// place on.
func (e *Engine) serve(q *waitQueue) {
	t := &e.blocked
	t.round++
	for el := q.waits.Front(); el != nil && el.Value.(*keyWait).round != t.round; el = t.next {
		t.next = el.Next()
		e.Advance(e.LastNs) // past what the command before took
		w, there := el.Value.(*keyWait), e.has(q)
		if there || w.block.OnGone {
			e.retry(w.client)
		} else if q.onGone == 0 {
			break // nobody has a use for what is left
		}
	}
	t.next = nil
}
