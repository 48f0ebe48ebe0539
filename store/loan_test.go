package store

import (
	"bytes"
	"testing"
)

// receive fills a loan (a buffer borrowed from the store's memory) with a request, and returns the loan, the request
// and its long argument.
func receive(t *testing.T, s *Store) (loan *Pinned, request, arg []byte) {
	t.Helper()
	const head, n = 27, LoanMin + 5
	if loan = s.Borrow(head, n); loan == nil {
		t.Fatal("no loan")
	}
	request = loan.Bytes()
	for i := range request {
		request[i] = byte(i % 251)
	}
	return loan, request, request[head : head+n]
}

func TestLoanBecomesAValueWithoutACopy(t *testing.T) {
	s := newStore(t, 1)
	db, key := s.DB(0), []byte("k")
	for range 2 { // The first pass creates the key; the second overwrites a value whose allocation would fit.
		before := s.Used()
		loan, _, arg := receive(t, s)
		want := bytes.Clone(arg)
		if s.Used() != before {
			t.Errorf("a loan counts as %d bytes used", s.Used()-before)
		}
		db.SetString(key, s.Hash(key), arg, NoExpire)
		db.SetString([]byte("again"), s.Hash([]byte("again")), arg, NoExpire)
		s.Unpin(loan)
		first, second := db.Find(key, s.Hash(key)).Bytes(nil), db.Find([]byte("again"), s.Hash([]byte("again"))).Bytes(nil)
		if &first[0] != &arg[0] || &second[0] == &arg[0] || !bytes.Equal(first, want) || !bytes.Equal(second, want) {
			t.Error("the first key must have the loan's memory, and the second a copy")
		}
		if err := s.Check(); err != nil {
			t.Fatal(err)
		}
	}
	db.Flush(false)
	if m := s.Memory(); m.Used != 0 || m.Kept != 0 {
		t.Errorf("%+v", m)
	}
}

func TestRequestOutlivesItsValue(t *testing.T) {
	key := []byte("k")
	for name, change := range map[string]func(db *DB, e Entry){
		"delete":    func(db *DB, e Entry) { db.Remove(e) },
		"overwrite": func(db *DB, e Entry) { db.Overwrite(e, db.s.Hash(key), make([]byte, e.Len()), NoExpire) },
		"append":    func(db *DB, e Entry) { db.Mutable(e, e.Len()+9, e.Len(), e.Len()+9) },
	} {
		s := newStore(t, 1)
		loan, request, arg := receive(t, s)
		want := bytes.Clone(request)
		change(s.DB(0), s.DB(0).SetString(key, s.Hash(key), arg, NoExpire))
		s.Purge()
		if !bytes.Equal(request, want) {
			t.Errorf("%s has changed the request", name)
		}
		s.Unpin(loan)
		if err := s.Check(); err != nil || s.Memory().Kept != 0 {
			t.Errorf("%s: %v, %+v", name, err, s.Memory())
		}
	}
}

func TestLoansAreBounded(t *testing.T) {
	s := newStore(t, 1)
	if s.Borrow(1, LoanMin-1) != nil || s.Borrow(5000, LoanMin) != nil {
		t.Error("a loan for a short argument or a long head")
	}
	lent := 0
	for s.Borrow(1, 512<<20) != nil {
		lent += 512 << 20
	}
	if reserved := s.Memory().Reserved; lent == 0 || lent > reserved/2 {
		t.Errorf("%d of %d bytes are lent", lent, reserved)
	}
}
