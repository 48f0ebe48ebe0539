package receipts

import (
	"fmt"
	"slices"
	"testing"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// In these tests each request is requestBytes long, and each effect is effectBytes long.
const requestBytes, effectBytes = 10, 100

var plainState = &State{Sealed: []byte("state")}

// primary simulates a server that makes receipts (records of which session requests have run), with one replica that
// gets every message at once.
type primary struct {
	t              testing.TB
	table, replica Table
	message        Message

	offset, committed, nowMs int64
}

// lead returns a new primary that has taken over table at offset, and has committed its first write.
func lead(t testing.TB, table Table, id uint64, offset int64) *primary {
	t.Helper()
	p := &primary{t: t, table: table, offset: offset + effectBytes}
	p.table.Lead(id, offset)
	p.replica = copyOf(t, &p.table)
	p.commit()
	return p
}

func newPrimary(t testing.TB) *primary {
	t.Helper()
	return lead(t, Table{}, 1, 0)
}

func copyOf(t testing.TB, original *Table) (copied Table) {
	t.Helper()
	if err := copied.Apply(slices.Concat(original.Copy()...), 0); err != nil {
		t.Fatal(err)
	}
	return copied
}

// publish ends a batch: it applies the message to the primary's table and to the replica's.
func (p *primary) publish() {
	p.message.Commit(p.committed)
	for _, table := range []*Table{&p.table, &p.replica} {
		if err := table.Apply(p.message.Bytes(), p.nowMs); err != nil {
			p.t.Fatal(err)
		}
	}
	p.message.Reset()
}

// commit marks the whole stream as committed, and ends the batch.
func (p *primary) commit() {
	p.committed = p.offset
	p.publish()
}

// session is a crash-protected session, with the recovery point that its front port has.
type session struct {
	p        *primary
	key      Key
	log      SessionLog
	unsent   resp.Writer
	limit    uint64
	taken    uint64
	state    *State
	recovery keep.Recovery
}

// open returns a new session that already has its first recovery point.
func (p *primary) open(key byte) *session {
	s := &session{p: p, key: Key{key}, log: NewSessionLog(Key{key}, p.offset), limit: keep.CarriedMax, state: plainState}
	s.settle()
	return s
}

func (s *session) read(reply string) {
	s.taken += requestBytes
	s.unsent.Buf = append(s.unsent.Buf, reply...)
}

// write runs a write command with the given reply, and returns the offset at which its effect ends.
func (s *session) write(reply string) int64 {
	s.read(reply)
	s.p.offset += effectBytes
	s.log.Write(&s.p.message, &s.p.table, &s.unsent, s.taken, s.p.offset, s.state)
	return s.p.offset
}

func (s *session) send() {
	s.log.Send(&s.unsent, s.limit)
	s.unsent = resp.Writer{Buf: s.unsent.Buf[:0]}
}

func (s *session) boundary() {
	s.log.AddBoundary(Boundary{Taken: s.taken, Offset: s.p.offset}, &s.unsent)
}

// recoveryPoint gives the front port the next recovery point, if one is due.
func (s *session) recoveryPoint() (c keep.Progress, ok bool) {
	point, _ := s.p.table.Point(s.p.committed)
	if _, c, ok = s.log.RecoveryPoint(point, s.p.nowMs); ok {
		s.recovery = keep.Recovery{Point: c.Point, Receipts: c.Receipts, Taken: c.Taken, Output: c.Output}
	}
	return c, ok
}

func (s *session) confirm() { s.log.Confirm(s.log.RecoveryPoints()) }

// settle gives the session a recovery point after all that it has done, and lets the front port confirm it.
func (s *session) settle() {
	s.boundary()
	s.p.commit()
	s.send()
	s.recoveryPoint()
	s.confirm()
}

// answer summarizes a [Finding], the table's report of which requests of a session have run. The zero value means that
// the table could not tell.
type answer struct {
	proven   bool
	requests uint64
	replies  string
	state    string
}

var noEffect, unproven = answer{proven: true}, answer{}

func ran(requests uint64, replies string) answer { return answer{true, requests, replies, "state"} }

func (s *session) ask(table *Table, offset int64) answer {
	found, proven := table.Find(s.key, &s.recovery, offset)
	if !proven {
		return unproven
	}
	return answer{true, found.Ran / requestBytes, string(found.Replies), string(found.State)}
}

// successor returns the replica as a primary that was promoted at offset, and whose stream has since caught up with p's
// offset.
func (p *primary) successor(offset int64) *primary {
	next := lead(p.t, copyOf(p.t, &p.replica), p.table.primaryTerms[len(p.table.primaryTerms)-1].id+1, offset)
	next.offset = max(next.offset, p.offset)
	return next
}

// wantFrom checks that primary p gives the answer want when asked which of the session's requests have run.
func (s *session) wantFrom(p *primary, want answer) {
	p.t.Helper()
	if got := s.ask(&p.table, p.offset); got != want {
		p.t.Errorf("the answer is %.80s, want %.80s", fmt.Sprint(got), fmt.Sprint(want))
	}
}

// wantAt ends the batch, and checks that the replica, if promoted at offset, gives the answer want when asked which of
// the session's requests have run.
func (s *session) wantAt(offset int64, want answer) {
	s.p.t.Helper()
	s.p.publish()
	s.wantFrom(s.p.successor(offset), want)
}

// mustAddUp checks that a table's byte count equals the sum over its records.
func mustAddUp(t testing.TB, table *Table) {
	t.Helper()
	sum := 0
	for _, r := range table.records {
		sum += receiptBytes + len(r.replies) + len(r.state)
		for _, each := range r.earlier {
			sum += len(each.state)
		}
	}
	if sum != table.Bytes() {
		t.Fatalf("the table counts %d bytes, and has %d", table.Bytes(), sum)
	}
}
