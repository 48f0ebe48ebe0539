package names

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"valkey/internal/identity"
)

const (
	member   = "member.test:6379"
	oldIP    = "192.0.2.1"
	newIP    = "192.0.2.2"
	timesOut = 10 * time.Second

	// These stand in a world's peers for a secret.
	stock   = "stock"
	dropped = "dropped"
	mute    = "mute"
)

var (
	errTimeout  = &net.DNSError{Err: "i/o timeout", IsTimeout: true}
	errFailure  = &net.DNSError{Err: "server misbehaving", IsTemporary: true}
	errNotFound = &net.DNSError{Err: "no such host", IsNotFound: true}
)

// record is what the name server says, and when.
type record struct {
	after time.Duration
	ips   []string
	err   error
}

func leadsTo(after time.Duration, ips ...string) record { return record{after: after, ips: ips} }

var silence = record{after: timesOut, err: errTimeout}

// world is a name server and a network, in virtual time.
type world struct {
	Dialer
	t *testing.T

	mu      sync.Mutex
	record  record
	lookups int
	// peers has the secret of the process at each IP address. Other addresses refuse connections.
	peers map[string]string
}

type connection struct {
	net.Conn
	ip string
}

// inWorld runs test after the process with the secret first has been learned at oldIP.
func inWorld(t *testing.T, first string, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, peers: map[string]string{newIP: "new"}}
		w.Dialer = Dialer{Book: &Book{LookupHost: w.lookupHost}, Connect: w.connect}
		w.set(leadsTo(0, oldIP), first)
		w.Learn(member)
		synctest.Wait()
		test(w)
		<-time.After(lookupMax)
	})
}

func (w *world) set(r record, atOldIP string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.record, w.peers[oldIP] = r, atOldIP
}

func (w *world) lookupHost(context.Context, string) ([]string, error) {
	w.mu.Lock()
	r := w.record
	w.lookups++
	w.mu.Unlock()
	<-time.After(r.after)
	return r.ips, r.err
}

func (w *world) connect(ctx context.Context, address string) (net.Conn, error) {
	ip, _, _ := net.SplitHostPort(address)
	w.mu.Lock()
	secret := w.peers[ip]
	w.mu.Unlock()
	switch secret {
	case "":
		return nil, syscall.ECONNREFUSED
	case dropped:
		<-ctx.Done()
		return nil, ctx.Err()
	}
	near, far := net.Pipe()
	go w.serve(far, secret) // A connection that nobody closes fails the test, since this goroutine remains.
	return connection{near, ip}, nil
}

func (w *world) serve(conn net.Conn, secret string) {
	request := make([]byte, 256)
	n, err := conn.Read(request)
	if err != nil {
		return
	}
	lines := bytes.Fields(request[:n])
	switch argv := [][]byte{lines[2], lines[4], lines[6]}; {
	case !identity.IsQuestion(argv):
		w.t.Errorf("a peer is sent %q", argv)
	case secret == stock:
		_, _ = io.WriteString(conn, "+OK\r\n")
	case secret != mute:
		_, _ = io.WriteString(conn, "+"+identity.Answer(secret, argv)+"\r\n")
	}
	_, _ = io.Copy(io.Discard, conn)
}

// dials checks the IP address or the error with which a dial ends, and when.
func (w *world) dials(ip string, failure error, after time.Duration) {
	w.t.Helper()
	began, reached := time.Now(), ""
	conn, err := w.Dial(w.t.Context(), member)
	if err == nil {
		reached = conn.(connection).ip
		_ = conn.Close()
	}
	if took := time.Since(began); reached != ip || !errors.Is(err, failure) || took != after {
		w.t.Errorf("got %q, %v after %v; want %q, %v after %v", reached, err, took, ip, failure, after)
	}
	synctest.Wait()
}

func TestDial(t *testing.T) {
	for name, tt := range map[string]struct {
		record  record
		atOldIP string
		ip      string
		err     error
		after   time.Duration
	}{
		"changed record":        {leadsTo(lateAfter/2, newIP), "old", newIP, nil, lateAfter / 2},
		"removed record":        {record{err: errNotFound}, "old", "", errNotFound, 0},
		"restart":               {leadsTo(0, oldIP), "other", oldIP, nil, 0},
		"first address refuses": {leadsTo(0, oldIP, newIP), "", newIP, nil, 0},
		"first address drops":   {leadsTo(0, oldIP, newIP), dropped, newIP, nil, nextAddressAfter},
		"silence":               {silence, "old", oldIP, nil, lateAfter},
		"failure":               {record{err: errFailure}, "old", oldIP, nil, 0},
		"silence, stranger":     {silence, "other", "", errTimeout, timesOut},
		"failure, stranger":     {record{err: errFailure}, "other", "", errFailure, 0},
		"late, stranger":        {leadsTo(time.Second, newIP), "other", newIP, nil, time.Second},
		"late, stock stranger":  {leadsTo(time.Second, newIP), stock, newIP, nil, time.Second},
		"late, mute stranger":   {leadsTo(time.Second, newIP), mute, newIP, nil, time.Second},
		"late, refusal":         {leadsTo(time.Second, newIP), "", newIP, nil, time.Second},
		"late, packets dropped": {leadsTo(time.Second, newIP), dropped, newIP, nil, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, "old", func(w *world) {
				w.set(tt.record, tt.atOldIP)
				w.dials(tt.ip, tt.err, tt.after)
			})
		})
	}
}

func TestEqualRepliesOfStockServersProveNothing(t *testing.T) {
	inWorld(t, stock, func(w *world) {
		w.set(silence, stock)
		w.dials("", errTimeout, timesOut)
	})
}

func TestBriefDialsGetASlowAnswer(t *testing.T) {
	const slow = 5 * time.Second
	for _, pause := range []time.Duration{0, 300 * time.Millisecond, 800 * time.Millisecond} {
		inWorld(t, stock, func(w *world) {
			w.set(leadsTo(slow, oldIP), stock)
			for began := time.Now(); time.Since(began) <= slow+pause; <-time.After(pause) {
				ctx, cancel := context.WithTimeout(w.t.Context(), time.Second)
				conn, err := w.Dial(ctx, member)
				cancel()
				if err == nil {
					_ = conn.Close()
					return
				}
			}
			w.t.Errorf("no connection with pauses of %v", pause)
		})
	}
}

func TestRemovedRecordStaysRemoved(t *testing.T) {
	inWorld(t, "old", func(w *world) {
		w.set(record{err: errNotFound}, "old")
		w.dials("", errNotFound, 0)
		w.set(silence, "old")
		w.dials("", errTimeout, timesOut)
	})
}

func TestLateAnswerWins(t *testing.T) {
	inWorld(t, "old", func(w *world) {
		w.set(leadsTo(time.Second, newIP), "old")
		conn, err := w.Dial(w.t.Context(), member)
		if err != nil {
			w.t.Fatal(err)
		}
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.ErrClosedPipe) {
			w.t.Errorf("the connection to the former address: %v", err)
		}
		w.dials(newIP, nil, lateAfter)
	})
}

func TestLateAnswerIntroducesARestartedProcess(t *testing.T) {
	inWorld(t, "old", func(w *world) {
		w.set(leadsTo(time.Second, oldIP), "restarted")
		w.dials(oldIP, nil, time.Second)
		w.dials(oldIP, nil, lateAfter)
	})
}

func TestOvertakenAnswerIsNotRemembered(t *testing.T) {
	inWorld(t, "old", func(w *world) {
		w.set(leadsTo(timesOut, oldIP), "old")
		w.dials(oldIP, nil, lateAfter)
		w.dials(oldIP, nil, 0)
		if w.lookups != 2 {
			w.t.Errorf("%d lookups; want one to learn, and one for both dials", w.lookups)
		}
		<-time.After(sharedFor)
		w.set(leadsTo(0, newIP), "old")
		w.dials(newIP, nil, 0)
		<-time.After(timesOut)
		w.set(silence, "old")
		w.dials(newIP, nil, lateAfter)
	})
}

func TestRefusalIsReportedOnRequest(t *testing.T) {
	inWorld(t, "old", func(w *world) {
		w.ReportsRefusal = true
		w.set(silence, "")
		w.dials("", syscall.ECONNREFUSED, lateAfter)
	})
}

func TestFullBookDropsTheOldest(t *testing.T) {
	inWorld(t, "old", func(w *world) {
		<-time.After(time.Second)
		w.set(record{err: errFailure}, "old")
		for port := range entriesMax {
			_, _ = w.Dial(w.t.Context(), fmt.Sprint("other.test:", port))
		}
		w.dials("", errFailure, 0)
		if n := len(w.Book.entries); n != entriesMax {
			w.t.Errorf("%d entries", n)
		}
	})
}

func TestCheckIgnoresTheLastKnownAddress(t *testing.T) {
	inWorld(t, "old", func(w *world) {
		for _, r := range []record{{err: errFailure}, leadsTo(time.Second, oldIP), silence} {
			w.set(r, "old")
			ctx, cancel := context.WithTimeout(w.t.Context(), timesOut/2)
			err := w.Check(ctx, member)
			cancel()
			if _, failed := errors.AsType[*net.DNSError](err); failed != (r.err != nil) {
				w.t.Errorf("%+v gives %v", r, err)
			}
		}
	})
}
