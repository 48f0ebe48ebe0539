package names

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"
)

// Warning is the log message for [Book.Warn].
const Warning = "No name server has answered in time, so the last known address is used"

// Book holds the last known addresses of one process's peers. The zero value is ready, and safe for concurrent use.
type Book struct {
	// Warn, unless nil, is told now and then of a host:port that was reached without a name server.
	Warn func(address string)
	// LookupHost replaces the system's resolver, unless it is nil.
	LookupHost func(ctx context.Context, host string) ([]string, error)

	mu       sync.Mutex
	entries  map[string]*entry
	warnedAt time.Time
}

// entry is what is known of one host:port. Book.mu guards it.
type entry struct {
	// latest is the lookup that began last, and answered the last to begin among those that have an answer.
	latest, answered *lookup
	answeredAt       time.Time
	// known is nil, or at one of the addresses of answered.
	known *process
	// isMember is set by Dialer.Learn. No other peer is asked for its identity.
	isMember bool
}

// lookup is one query for a name. It outlives the dials that wait for it, so that even a slow answer is noted.
type lookup struct {
	entry *entry
	began time.Time
	// learns asks for the process to be identified after the answer. Book.mu guards it.
	learns bool

	// ended ends once addresses, each an ip:port, and err are set.
	ended     context.Context
	end       context.CancelFunc
	addresses []string
	err       error
}

func (l *lookup) isDone() bool { return l.ended.Err() != nil }

// hasAnswer reports whether a name server has said where the name leads, or that it does not exist.
func (l *lookup) hasAnswer() bool {
	if !l.isDone() {
		return false
	}
	failure, isDNS := errors.AsType[*net.DNSError](l.err)
	return l.err == nil || isDNS && failure.IsNotFound
}

// Addresses returns the ip:ports in the last answer for a host:port, or nil. The caller must not change them.
func (b *Book) Addresses(address string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if e := b.entries[address]; e != nil && e.answered != nil {
		return e.answered.addresses
	}
	return nil
}

// lookUp returns a running lookup of the name in address.
func (b *Book) lookUp(d Dialer, address string, learn bool) *lookup {
	b.mu.Lock()
	defer b.mu.Unlock()
	e := b.entryOf(address)
	if l := e.latest; l == nil || l.isDone() || time.Since(l.began) >= sharedFor {
		e.latest = &lookup{entry: e, began: time.Now()}
		e.latest.ended, e.latest.end = context.WithCancel(context.Background())
		// The goroutine ends within lookupMax plus questionMax. Nobody waits for it: the resolver cannot be interrupted.
		go b.resolve(d, address, e.latest)
	}
	if learn {
		e.isMember, e.latest.learns = true, true
	}
	return e.latest
}

func (b *Book) entryOf(address string) *entry {
	if e := b.entries[address]; e != nil {
		return e
	}
	if b.entries == nil {
		b.entries = map[string]*entry{}
	}
	if len(b.entries) == entriesMax {
		b.dropOldest()
	}
	b.entries[address] = new(entry)
	return b.entries[address]
}

func (b *Book) dropOldest() {
	oldest, usedAt := "", time.Now()
	for address, e := range b.entries {
		if !e.latest.began.After(usedAt) {
			oldest, usedAt = address, e.latest.began
		}
	}
	delete(b.entries, oldest)
}

// resolve runs l, and then identifies the process at its answer if that is due.
func (b *Book) resolve(d Dialer, address string, l *lookup) {
	l.addresses, l.err = b.query(address)
	if !b.finish(l) {
		return
	}
	if p, err := d.identify(l.addresses); err == nil {
		b.remember(l.entry, p)
	}
}

func (b *Book) query(address string) (addresses []string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupMax)
	defer cancel()
	lookupHost := b.LookupHost
	if lookupHost == nil {
		lookupHost = net.DefaultResolver.LookupHost
	}
	host, port, _ := net.SplitHostPort(address) // hasName has checked it.
	ips, err := lookupHost(ctx, host)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	for _, ip := range ips {
		addresses = append(addresses, net.JoinHostPort(ip, port))
	}
	return addresses, nil
}

// finish publishes the outcome of l, and reports whether to identify the process there. That is also due after a late
// answer, since the next dial will probably depend on it.
func (b *Book) finish(l *lookup) (learns bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	l.end()
	e := l.entry
	if !l.hasAnswer() {
		return false
	}
	if e.answered == nil || !l.began.Before(e.answered.began) {
		e.answered, e.answeredAt = l, time.Now()
	}
	hasMoved := e.known != nil && !slices.Contains(e.answered.addresses, e.known.address)
	if hasMoved {
		e.known = nil
	}
	return e.isMember && l.err == nil && (l.learns || hasMoved || time.Since(l.began) >= lateAfter)
}

func (b *Book) remember(e *entry, p *process) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if slices.Contains(e.answered.addresses, p.address) {
		e.known = p
	}
}

func (b *Book) lastKnown(e *entry) *process {
	b.mu.Lock()
	defer b.mu.Unlock()
	return e.known
}

// slowAnswer returns a lookup that has just been answered, after it had ceased to be shared, or nil. Without it, dials
// that give up sooner than the name server answers would never succeed.
func (b *Book) slowAnswer(e *entry) *lookup {
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Since(e.answeredAt) >= sharedFor || e.answeredAt.Sub(e.answered.began) < sharedFor {
		return nil
	}
	return e.answered
}

func (b *Book) warn(address string) {
	b.mu.Lock()
	isDue := time.Since(b.warnedAt) >= warnEvery
	if isDue {
		b.warnedAt = time.Now()
	}
	b.mu.Unlock()
	if isDue && b.Warn != nil {
		b.Warn(address)
	}
}
