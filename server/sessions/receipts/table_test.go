package receipts

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"valkey/protocol/keep"
)

func TestAReceiptHoldsExactlyIfItsEffectsDo(t *testing.T) {
	s := newPrimary(t).open(1)
	s.read("a")
	s.send()
	s.read("b")
	first := s.write("C")
	s.read("d")
	s.state = &State{Sealed: []byte("other")}
	second := s.write("E")
	s.read("f")
	s.wantAt(first-1, noEffect)
	s.wantAt(first, ran(3, "abC"))
	s.wantAt(second-1, ran(3, "abC"))
	s.wantAt(second, answer{true, 5, "abCdE", "other"})
	if found, _ := s.p.table.Find(s.key, &s.recovery, second+1); found.Offset != second {
		t.Errorf("the finding is final at %d, and its effects end at %d", found.Offset, second)
	}
}

func TestARecoveryPointIncludesEarlierReceipts(t *testing.T) {
	s := newPrimary(t).open(1)
	s.write("A")
	s.read("b")
	s.settle()
	s.wantAt(s.p.offset, noEffect)
	s.wantAt(s.write("C"), ran(1, "C"))
}

func TestABlockedRequestCountsAsInput(t *testing.T) {
	s := newPrimary(t).open(1)
	s.taken += requestBytes
	s.settle()
	s.recovery.Waiting = requestBytes
	s.wantAt(s.p.offset, noEffect)
	s.taken -= requestBytes // The blocked request was already counted as taken.
	s.wantAt(s.write("element"), ran(1, "element"))
}

func TestNoProofWithoutThePoint(t *testing.T) {
	p := newPrimary(t)
	lagging := copyOf(t, &p.replica)
	p.offset += effectBytes
	s := p.open(1)
	forced := lead(t, lagging, 2, p.offset-1)
	s.wantFrom(forced, unproven)
	s.wantFrom(lead(t, Table{}, 2, p.offset), unproven)
	s.wantFrom(&primary{t: t, offset: p.offset}, unproven)
}

// TestATableIsAheadOfLaggingData checks that a table cannot tell which requests have run if it has replaced a session's
// receipt (its record of that) with a later one, whose write the promoted replica lacks.
func TestATableIsAheadOfLaggingData(t *testing.T) {
	s := newPrimary(t).open(1)
	first := s.write("A")
	s.write("B")
	s.p.commit()
	s.write("C")
	s.wantAt(first, unproven)
}

// TestAPrimaryTermThatTheDataLacksIsDropped checks that a promotion drops a primary term that starts after the data's
// end, so that the previous term ends with the data.
func TestAPrimaryTermThatTheDataLacksIsDropped(t *testing.T) {
	p := newPrimary(t)
	lagging := copyOf(t, &p.replica)
	p.offset += effectBytes
	s := p.open(1)
	lagging.Lead(2, p.offset)
	s.wantFrom(lead(t, lagging, 3, p.offset-1), unproven)
}

func TestReceiptsOutlastSoManyPrimaries(t *testing.T) {
	p := newPrimary(t)
	s := p.open(1)
	s.write("A")
	p.publish()
	for range primaryTermsMax - 1 {
		p = p.successor(p.offset)
		s.wantFrom(p, ran(1, "A"))
	}
	s.wantFrom(p.successor(p.offset), unproven)
}

func TestNoPointBeforeThePrimaryTermIsCommitted(t *testing.T) {
	var table Table
	if _, ok := table.Point(5); ok {
		t.Error("an inactive table has a point")
	}
	table.Lead(7, 5)
	if _, ok := table.Point(5); ok {
		t.Error("there is a point, and a member may lack the table")
	}
	if p, ok := table.Point(6); !ok || p != (keep.Point{PrimaryTerm: 7, Offset: 6}) {
		t.Errorf("the point is %+v, %t", p, ok)
	}
}

func TestEndLeavesNoProof(t *testing.T) {
	p := newPrimary(t)
	s := p.open(1)
	s.write("A")
	p.message.End()
	s.write("B")
	p.publish()
	if p.replica.Active() || p.replica.Len() > 0 || p.replica.Bytes() > 0 {
		t.Errorf("the table is %+v", p.replica)
	}
	s.wantFrom(lead(t, p.replica, 2, p.offset), unproven)
}

func TestForgetting(t *testing.T) {
	p := newPrimary(t)
	s := p.open(1)
	s.write("A")
	if s.log.CanForget() {
		t.Error("the session can be forgotten, and the front port lacks a reply")
	}
	s.settle()
	if !s.log.CanForget() || !p.replica.Has(s.key) {
		t.Fatal("there is nothing to forget")
	}
	s.log.Forget(&p.message)
	s.wantAt(p.offset, noEffect)
	if s.log.CanForget() || p.replica.Has(s.key) || p.replica.Bytes() > 0 {
		t.Errorf("the table is %+v", p.replica)
	}
	s.wantAt(s.write("B"), ran(1, "B"))
}

// expire expires the records that are too old at nowMs, except that of the session whose key is live.
func (p *primary) expire(nowMs int64, live Key) {
	p.nowMs = nowMs
	p.table.Expire(&p.message, nowMs, func(key Key) bool { return key == live })
	p.publish()
}

func TestExpiry(t *testing.T) {
	p := newPrimary(t)
	p.nowMs = 1000
	gone, live := p.open(1), p.open(2)
	gone.boundary()
	gone.write("A")
	live.write("B")
	p.commit()
	gone.recoveryPoint() // This recovery point precedes write A, although A is already committed.
	later := p.open(3)
	p.expire(1000+AgeMaxMs-1, live.key)
	gone.wantAt(p.offset, ran(1, "A"))
	p.expire(1000+AgeMaxMs, live.key)
	gone.wantAt(p.offset, unproven)
	live.wantAt(p.offset, ran(1, "B"))
	later.wantAt(p.offset, noEffect)
}

func TestAFullTable(t *testing.T) {
	p := newPrimary(t)
	small, large := p.open(1), p.open(2)
	p.table.bytes = BytesMax
	fits := strings.Repeat("A", repliesMaxFull)
	small.wantAt(small.write(fits), ran(1, fits))
	large.wantAt(large.write(fits+"A"), unproven)
	large.settle()
	large.wantAt(large.write("B"), ran(1, "B"))
	p.expire(AgeMaxFullMs-1, large.key)
	small.wantAt(p.offset, ran(1, fits))
	p.expire(AgeMaxFullMs, large.key)
	small.wantAt(p.offset, unproven)
}

func TestASessionThatCannotContinueLeavesNoReplies(t *testing.T) {
	s := newPrimary(t).open(1)
	s.state = &State{}
	s.wantAt(s.write(""), unproven)
	s.wantAt(s.write("reply"), unproven)
	if got := s.p.replica.Bytes(); got != receiptBytes {
		t.Errorf("the table has %d bytes", got)
	}
}

// TestARecordShrinks checks that a session's record in the table shrinks once the front port has confirmed the
// session's long replies, although a short reply is still unconfirmed.
func TestARecordShrinks(t *testing.T) {
	s := newPrimary(t).open(1)
	long := strings.Repeat("A", 2*bufferKept)
	s.write(long)
	s.boundary()
	s.write(long)
	s.p.commit()
	s.send()
	s.recoveryPoint()
	s.confirm()
	s.wantAt(s.write(""), ran(2, long))
	s.boundary()
	s.write("B")
	s.p.commit()
	s.send()
	s.recoveryPoint()
	s.confirm()
	r := s.p.replica.records[s.key]
	former := &r.replies[len(r.replies)-1]
	s.wantAt(s.write(""), ran(2, "B"))
	if len(r.replies) != 1 || cap(r.replies) > bufferKept || &r.replies[0] == former {
		t.Errorf("the record has %d bytes, and keeps the memory of the long replies", len(r.replies))
	}
}

func TestTheZeroKeyIsLikeAnyOther(t *testing.T) {
	s := newPrimary(t).open(0)
	s.wantAt(s.write("A"), ran(1, "A"))
	s.wantAt(s.write("B"), ran(2, "AB"))
	mustAddUp(t, &s.p.replica)
}

// everyEntry is a message with entries of all kinds, in the form that every later release has to read.
const everyEntry = "EC\x00\x01\x01\x00Od" + "K\x01" + keyRest + "S\x05stateR\x01\xc8\x01\x0a\x01\x00\x01A" +
	"K\x02" + keyRest + "FX"

const keyRest = "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"

func TestTheFormOfAMessage(t *testing.T) {
	p := newPrimary(t)
	s := p.open(1)
	p.message.End()
	p.message.bytes = append(p.message.bytes, slices.Concat(p.table.Copy()...)...)
	s.write("A")
	p.message.Forget(Key{2})
	p.message.expire(Key{2})
	if got := string(p.message.Bytes()); got != everyEntry {
		t.Errorf("it is written as %q", got)
	}
}

func TestAMalformedMessageResetsTheTable(t *testing.T) {
	for _, message := range []string{
		"?", "O", "O\x80", "K\x01", "S\x05stat", "C\x00\x02\x01\x00",
		"R\x01\x01\x01\x01\x00\x01A", "K\x01" + keyRest + "R\x01\x01\x01\x01\x00\x02AB",
	} {
		s := newPrimary(t).open(1)
		s.wantAt(s.write("A"), ran(1, "A"))
		table := &s.p.replica
		if err := table.Apply([]byte(message), 0); !errors.Is(err, ErrMessage) || table.Active() || table.Len() > 0 {
			t.Errorf("%q: %v, %+v", message, err, table)
		}
	}
}

// FuzzApply checks that a table stays usable after any two messages.
func FuzzApply(f *testing.F) {
	f.Add([]byte(everyEntry), []byte("K\x01"+keyRest+"R\x02\xac\x02\x14\x03\x01\x02bC"), int64(250), uint64(0))
	f.Add([]byte(everyEntry), []byte("K\x01"+keyRest+"X"), int64(1), uint64(1))
	f.Fuzz(func(t *testing.T, first, second []byte, offset int64, output uint64) {
		var table Table
		for _, message := range [][]byte{first, second} {
			if err := table.Apply(message, 0); err != nil && table.Active() {
				t.Fatal("a malformed message has left the table active")
			}
			mustAddUp(t, &table)
		}
		for range 2 {
			for key := range table.records {
				table.Find(key, &keep.Recovery{Point: keep.Point{PrimaryTerm: 1}, Output: output}, offset)
			}
			if table.Active() {
				if copied := copyOf(t, &table); copied.Len() != table.Len() {
					t.Fatalf("the copy has %d of %d sessions", copied.Len(), table.Len())
				}
			}
			table.Lead(2, max(offset, 0))
			mustAddUp(t, &table)
		}
		p := primary{t: t, table: table}
		p.table.Expire(&p.message, AgeMaxMs, func(Key) bool { return false })
		p.publish()
		if p.table.Len() > 0 || p.table.Bytes() != 0 {
			t.Fatalf("after all has expired, the table is %+v", p.table)
		}
	})
}

// TestACopySharesRepliesAndOutlastsThem: a copy is sent while the table goes on changing.
func TestACopySharesRepliesAndOutlastsThem(t *testing.T) {
	for _, size := range []int{lentMin, bufferKept / 2, 2 * bufferKept} {
		s := newPrimary(t).open(1)
		reply := strings.Repeat("A", size)
		s.wantAt(s.write(reply), ran(1, reply))
		parts := s.p.table.Copy()
		stored := &s.p.table.records[s.key].replies[0]
		if !slices.ContainsFunc(parts, func(part []byte) bool { return &part[0] == stored }) {
			t.Errorf("a reply of %d bytes is copied", size)
		}
		before := slices.Concat(parts...)
		s.settle()
		s.wantAt(s.write("B"), ran(1, "B"))
		if !slices.Equal(slices.Concat(parts...), before) {
			t.Errorf("a later receipt has changed the copy of a reply of %d bytes", size)
		}
	}
}

func TestEarlierStatesStayUntilConfirmedOrTooMany(t *testing.T) {
	const fitting = 8
	p := newPrimary(t)
	s := p.open(1)
	for i := range byte(fitting + 4) {
		s.state = &State{Sealed: make([]byte, earlierBytesMax/fitting)}
		s.state.Sealed[0] = i
		s.write("reply")
		p.commit()
	}
	if got := len(p.replica.records[s.key].earlier); got != fitting {
		t.Errorf("%d earlier states are kept", got)
	}
	s.settle()
	s.write("reply")
	p.commit()
	if got := len(p.replica.records[s.key].earlier); got != 0 {
		t.Errorf("%d earlier states outlast the confirmation", got)
	}
	mustAddUp(t, &p.replica)
}
