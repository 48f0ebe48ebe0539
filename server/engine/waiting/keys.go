package waiting

import (
	"bytes"
	"cmp"
	"slices"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/store"
)

// keyQueues are the clients that block for keys. A client waits for a value of one type, so a SET never wakes a BLPOP.
// When such a value appears, the clients of its queue retry their commands, first come, first served, for as long as
// the value lasts. Each command finds its data itself, or queues up again.
type keyQueues struct {
	queueIndex
	// waits maps each client's Block to its wait in the key queues.
	waits map[*session.Block]*keyWait
	// onGone counts the queues in which a client waits for the key's deletion.
	onGone int
	// ready lists the queues that have to be served, in the order in which they became ready.
	ready []*waitQueue
	// next is the queue entry that serve visits next. It is nil outside serve.
	next *queueEntry
	// served is the key whose blocked clients the serve method is retrying, or has retried last.
	served []byte
	// round counts the calls of serve, so that one call retries no client twice.
	round uint64
	// alarm is the time at which RingAlarms next has work, or 0 for never.
	alarm clock.Instant
}

// AnyType is the type of a wait for a value of any type but a string, which is how modules wait.
const AnyType store.Type = 255

// alarmPauseMs is the minimum time between two checks of the queues' alarms, as each check visits all queues.
const alarmPauseMs = 50

// cutOffRetryMs is the time after which a client that was passed over is looked at again.
const cutOffRetryMs = 100

// join appends a client to the queue of each of its keys, and returns its queue entries.
func (k *keyQueues) join(client waiter, o *For) []queueEntry {
	if len(o.Keys) == 0 {
		return nil
	}
	w := &keyWait{waiter: client, entries: make([]queueEntry, 0, len(o.Keys)), onGone: o.OnGone}
	for _, name := range o.Keys {
		q := k.open(w.client.DB, name, o.Type)
		if q.last != nil && q.last.wait == w {
			continue // the key was named twice
		}
		w.entries = append(w.entries, queueEntry{queue: q, wait: w})
		q.append(&w.entries[len(w.entries)-1])
		if w.onGone {
			q.onGone++
			if q.onGone == 1 {
				k.onGone++
			}
		}
	}
	if k.waits == nil {
		k.waits = make(map[*session.Block]*keyWait)
	}
	k.waits[w.block] = w
	k.bytes += w.entriesBytes()
	return w.entries
}

// leave takes a client out of its queues.
func (k *keyQueues) leave(b *session.Block) {
	w := k.waits[b]
	if w == nil {
		return
	}
	delete(k.waits, b)
	k.bytes -= w.entriesBytes()
	for i := range w.entries {
		p, q := &w.entries[i], w.entries[i].queue
		if p == k.next {
			k.next = p.next
		}
		q.unlink(p)
		if w.onGone {
			q.onGone--
			if q.onGone == 0 {
				k.onGone--
			}
		}
		if q.first == nil {
			k.drop(q)
		}
	}
}

func (k *keyQueues) wake(q *waitQueue) {
	if !q.ready {
		q.ready = true
		k.ready = append(k.ready, q)
	}
}

// wakeAll wakes queues in the order of their keys, and then of their types.
func (k *keyQueues) wakeAll(queues []*waitQueue) {
	slices.SortFunc(queues, func(a, b *waitQueue) int {
		return cmp.Or(bytes.Compare(a.name, b.name), cmp.Compare(a.typ, b.typ))
	})
	for _, q := range queues {
		k.wake(q)
	}
}

// AnyKeys reports whether a client blocks for a key.
func (t *Table) AnyKeys() bool { return len(t.keys.byHash) > 0 }

// AnyOnGone reports whether a client has to be woken when its key is deleted.
func (t *Table) AnyOnGone() bool { return t.keys.onGone > 0 }

// AnyReady reports whether ServeReady has work.
func (t *Table) AnyReady() bool { return len(t.keys.ready) > 0 }

// KeyFilled wakes the clients that wait for a type of value at a key.
func (t *Table) KeyFilled(db int, name []byte, typ store.Type) {
	if q := t.keys.find(db, name, typ); q != nil {
		t.keys.wake(q)
	}
	if q := t.keys.find(db, name, AnyType); q != nil && typ != store.String {
		t.keys.wake(q)
	}
}

// ServedKey is the key that has woken the command which is running again.
func (t *Table) ServedKey() string { return string(t.keys.served) }

// KeyChanged wakes the clients that wait for the deletion of a key, if the key no longer has their type of value.
func (t *Table) KeyChanged(db int, name []byte) {
	var changed []*waitQueue
	for q := t.keys.first(db, name); q != nil; q = q.nextOfKey() {
		if q.onGone > 0 && !t.hasValue(q) {
			changed = append(changed, q)
		}
	}
	t.keys.wakeAll(changed)
}

// DatabaseChanged wakes the clients of a database in which any key may have appeared or been deleted.
func (t *Table) DatabaseChanged(db int) {
	var changed []*waitQueue
	for q := range t.keys.all {
		if q.db == db && (q.onGone > 0 || t.hasValue(q)) {
			changed = append(changed, q)
		}
	}
	t.keys.wakeAll(changed)
}

// hasValue reports whether a queue's key has an unexpired value of the queue's type.
func (t *Table) hasValue(q *waitQueue) bool {
	en := t.store.DB(q.db).Find(q.name, t.store.Hash(q.name))
	return en.Exists() && (en.Type() == q.typ || q.typ == AnyType) && !en.ExpiredAt(t.front.Wall().Ms())
}

// Requeue sends a client whose retry has found nothing to the end of all its queues.
func (t *Table) Requeue(cl *session.Client, b *session.Block) {
	cl.Block = b
	w := t.keys.waits[b]
	if w == nil {
		return
	}
	w.round = t.keys.round
	for i := range w.entries {
		p := &w.entries[i]
		p.queue.unlink(p)
		p.queue.append(p)
	}
}

// SetAlarms schedules the queues of o.Keys to be served at o.RetryAt, if that is set.
func (t *Table) SetAlarms(db int, o *For) {
	if o.RetryAt == 0 {
		return
	}
	for _, name := range o.Keys {
		if q := t.keys.find(db, name, o.Type); q != nil {
			q.alarm = Earlier(q.alarm, o.RetryAt)
		}
	}
	t.keys.alarm = Earlier(t.keys.alarm, o.RetryAt)
}

// Retry reruns the command of a client that is blocked on keys. It must end by calling Remove or Requeue.
type Retry func(cl *session.Client)

// RingAlarms retries the blocked clients of each queue whose wake-up time (alarm) has come. It returns when to call it
// again, or 0.
func (t *Table) RingAlarms(retry Retry) (nextMs clock.Instant) {
	k, now := &t.keys, t.front.Now()
	if k.alarm == 0 || k.alarm > now {
		return k.alarm
	}
	var due []*waitQueue
	k.alarm = 0
	for q := range k.all {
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

// ServeReady retries the blocked clients of the keys that are ready, including keys that the retried commands make
// ready.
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

// serve retries each client of a queue at most once. A retry may remove other clients from the queue, so the cursor is
// kept in keyQueues.next, which keyQueues.leave updates.
func (t *Table) serve(q *waitQueue, retry Retry) {
	k := &t.keys
	k.round++
	k.served = q.name
	for p := q.first; p != nil && p.wait.round != k.round; p = k.next {
		k.next = p.next
		t.front.Advance(t.front.LastNs) // Advance the clock by the time that the previous command took.
		if t.hasValue(q) || p.wait.onGone {
			t.offer(q, p.wait.waiter, retry)
		} else if q.onGone == 0 {
			break // The value is used up, and no client waits for the key's deletion.
		}
	}
	k.next = nil
}

// offer retries a client's command, unless that would take an element for a client that may be gone. Such a client
// keeps its place in the queue.
func (t *Table) offer(q *waitQueue, w waiter, retry Retry) {
	if w.client.IsCutOff() {
		if cmd, known := t.front.Commands.Find(w.block.Argv); known && cmd.Flags.Has(command.Write) {
			q.alarm = Earlier(q.alarm, t.front.Now()+cutOffRetryMs)
			t.keys.alarm = Earlier(t.keys.alarm, q.alarm)
			return
		}
	}
	retry(w.client)
}
