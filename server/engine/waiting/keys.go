package waiting

import (
	"container/list"
	"slices"
	"strings"

	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/store"
)

// keyQueues are the clients that block for keys. A client waits for a value of one type, so a SET never wakes a BLPOP.
// When such a value appears, the clients of its queue retry their commands, first come, first served, for as long as
// the value lasts. Each command finds its data itself, or queues up again.
type keyQueues struct {
	// queues never holds an empty queue.
	queues map[waitKey]*waitQueue
	// names counts the distinct keys in queues, whatever the type.
	names int
	// onGone counts the queues in which a client waits for the key's deletion.
	onGone int
	// ready lists the queues that have to be served, in the order in which they became ready.
	ready []*waitQueue
	// next is the place that serve visits next. It is nil outside serve.
	next *list.Element
	// served is the key of the queue that serve is visiting, or has visited last.
	served string
	// round counts the calls of serve.
	round uint64
	// alarm is the time at which RingAlarms next has work, or 0 for never.
	alarm clock.Instant
}

// AnyType is the type of a wait for a value of any type but a string, which is how modules wait.
const AnyType store.Type = 255

// waitTypes yields the types that a wait can have.
func waitTypes(yield func(store.Type) bool) {
	for typ := range store.Types {
		if !yield(typ) {
			return
		}
	}
	yield(AnyType)
}

type waitKey struct {
	db   int
	typ  store.Type
	name string
}

// waitQueue is the clients that wait for one type of value at one key, in the order of arrival.
type waitQueue struct {
	waitKey
	// waits holds values of type *keyWait.
	waits list.List
	// onGone counts the waits that the key's deletion also wakes.
	onGone int
	// ready is true exactly while the queue is in keyQueues.ready.
	ready bool
	// alarm is the time at which the queue is served even if its key has not changed, or 0 for never.
	alarm clock.Instant
}

// keyWait is a place in a queue.
type keyWait struct {
	waiter
	queue *waitQueue
	// round is keyQueues.round as of the client's last move to the end of the queue. It keeps serve from retrying a client
	// twice.
	round uint64
}

// alarmPauseMs is the least time between two checks of the alarms, each of which visits all queues.
const alarmPauseMs = 50

// join puts a client into the queue of each of its keys.
func (k *keyQueues) join(w waiter, o *For) {
	w.block.OnGone = o.OnGone
	for _, name := range o.Keys {
		q := k.queue(waitKey{w.client.DB, o.Type, string(name)})
		if last := q.waits.Back(); last != nil && last.Value.(*keyWait).block == w.block {
			continue // the key was named twice
		}
		w.block.Queued = append(w.block.Queued, q.waits.PushBack(&keyWait{waiter: w, queue: q}))
		if o.OnGone {
			q.onGone++
			if q.onGone == 1 {
				k.onGone++
			}
		}
	}
}

// queue finds or makes a queue.
func (k *keyQueues) queue(key waitKey) *waitQueue {
	q := k.queues[key]
	if q != nil {
		return q
	}
	if k.queues == nil {
		k.queues = make(map[waitKey]*waitQueue)
	}
	if !k.anyType(key) {
		k.names++
	}
	q = &waitQueue{waitKey: key}
	k.queues[key] = q
	return q
}

// anyType reports whether a client waits for a key, whatever the type.
func (k *keyQueues) anyType(key waitKey) bool {
	for key.typ = range waitTypes {
		if k.queues[key] != nil {
			return true
		}
	}
	return false
}

// leave takes a client out of its queues.
func (k *keyQueues) leave(b *session.Block) {
	for _, el := range b.Queued {
		if el == k.next {
			k.next = el.Next()
		}
		q := el.Value.(*keyWait).queue
		q.waits.Remove(el)
		if b.OnGone {
			q.onGone--
			if q.onGone == 0 {
				k.onGone--
			}
		}
		if q.waits.Len() == 0 {
			delete(k.queues, q.waitKey)
			if !k.anyType(q.waitKey) {
				k.names--
			}
		}
	}
	b.Queued = nil
}

func (k *keyQueues) wake(q *waitQueue) {
	if !q.ready {
		q.ready = true
		k.ready = append(k.ready, q)
	}
}

// wakeAll wakes queues in the order of their keys.
func (k *keyQueues) wakeAll(queues []*waitQueue) {
	slices.SortFunc(queues, func(a, b *waitQueue) int { return strings.Compare(a.name, b.name) })
	for _, q := range queues {
		k.wake(q)
	}
}

// AnyKeys reports whether a client blocks for a key.
func (t *Table) AnyKeys() bool { return len(t.keys.queues) > 0 }

// AnyOnGone reports whether a client has to be woken when its key is deleted.
func (t *Table) AnyOnGone() bool { return t.keys.onGone > 0 }

// AnyReady reports whether ServeReady has work.
func (t *Table) AnyReady() bool { return len(t.keys.ready) > 0 }

// KeyFilled wakes the clients that wait for a type of value at a key.
func (t *Table) KeyFilled(db int, name []byte, typ store.Type) {
	if q := t.keys.queues[waitKey{db, typ, string(name)}]; q != nil {
		t.keys.wake(q)
	}
	if q := t.keys.queues[waitKey{db, AnyType, string(name)}]; q != nil && typ != store.String {
		t.keys.wake(q)
	}
}

// ServedKey is the key that has woken the command which is running again.
func (t *Table) ServedKey() string { return t.keys.served }

// KeyChanged wakes the clients that wait for the deletion of a key, if the key no longer has their type of value.
func (t *Table) KeyChanged(db int, name []byte) {
	for typ := range waitTypes {
		q := t.keys.queues[waitKey{db, typ, string(name)}]
		if q != nil && q.onGone > 0 && !t.hasValue(q) {
			t.keys.wake(q)
		}
	}
}

// DatabaseChanged wakes the clients of a database in which any key may have appeared or been deleted.
func (t *Table) DatabaseChanged(db int) {
	var changed []*waitQueue
	for key, q := range t.keys.queues {
		if key.db == db && (q.onGone > 0 || t.hasValue(q)) {
			changed = append(changed, q)
		}
	}
	t.keys.wakeAll(changed)
}

// hasValue reports whether a queue's key has an unexpired value of the queue's type.
func (t *Table) hasValue(q *waitQueue) bool {
	name := []byte(q.name)
	en := t.store.DB(q.db).Find(name, t.store.Hash(name))
	return en.Exists() && (en.Type() == q.typ || q.typ == AnyType) && !en.ExpiredAt(t.front.Wall().Ms())
}

// Requeue sends a client whose retry has found nothing to the end of all its queues.
func (t *Table) Requeue(cl *session.Client, b *session.Block) {
	cl.Block = b
	for _, el := range b.Queued {
		w := el.Value.(*keyWait)
		w.round = t.keys.round
		w.queue.waits.MoveToBack(el)
	}
}

// SetAlarms has the queues of a wait served at its RetryAt.
func (t *Table) SetAlarms(db int, o *For) {
	if o.RetryAt == 0 {
		return
	}
	for _, name := range o.Keys {
		if q := t.keys.queues[waitKey{db, o.Type, string(name)}]; q != nil {
			q.alarm = Earlier(q.alarm, o.RetryAt)
		}
	}
	t.keys.alarm = Earlier(t.keys.alarm, o.RetryAt)
}

// Retry runs the command of a client that blocks for keys again. It ends with Remove or Requeue.
type Retry func(cl *session.Client)

// RingAlarms serves the queues whose alarm is due, and returns when to call it again, or 0.
func (t *Table) RingAlarms(retry Retry) (nextMs clock.Instant) {
	k, now := &t.keys, t.front.Now()
	if k.alarm == 0 || k.alarm > now {
		return k.alarm
	}
	var due []*waitQueue
	k.alarm = 0
	for _, q := range k.queues {
		if q.alarm != 0 && q.alarm <= now {
			q.alarm, due = 0, append(due, q)
		}
		k.alarm = Earlier(k.alarm, q.alarm)
	}
	k.wakeAll(due)
	t.ServeReady(retry)
	if k.alarm != 0 {
		k.alarm = max(k.alarm, now+alarmPauseMs)
	}
	return k.alarm
}

// ServeReady serves the queues that are ready, and those that the retried commands make ready.
func (t *Table) ServeReady(retry Retry) {
	k := &t.keys
	for len(k.ready) > 0 {
		q := k.ready[0]
		k.ready = k.ready[1:]
		q.ready = false
		t.serve(q, retry)
	}
	k.ready = nil
}

// serve retries each client of a queue at most once. A retry may end the waits of other clients, so leave keeps
// keyQueues.next valid.
func (t *Table) serve(q *waitQueue, retry Retry) {
	k := &t.keys
	k.round++
	k.served = q.name
	for el := q.waits.Front(); el != nil && el.Value.(*keyWait).round != k.round; el = k.next {
		k.next = el.Next()
		t.front.Advance(t.front.LastNs) // past the time that the previous command took
		if w := el.Value.(*keyWait); t.hasValue(q) || w.block.OnGone {
			retry(w.client)
		} else if q.onGone == 0 {
			break // the value is used up, and no client waits for that
		}
	}
	k.next = nil
}
