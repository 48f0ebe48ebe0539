package netloop

import (
	"context"
	"crypto/tls"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"valkey/frontend/resp"
)

// Config holds a Server's initial settings. Zero fields get their defaults. Settings that can change later have setters
// on Server.
type Config struct {
	Loops          int           // number of event loops; 1 by default
	Backlog        int           // listen backlog, 511 by default; the kernel may cap it
	AcceptMax      int           // connections accepted per turn of a loop; 10 by default
	KeepAlive      time.Duration // idle time before TCP keepalive probes; 0 disables them
	QueryBufferMax int           // query buffer limit in bytes, 1 GB by default; see queryAllowance
	Limits         *resp.Limits  // initial parser limits of new connections
	MPTCP          bool          // accept multipath TCP
	SocketMark     int           // SO_MARK of the listeners; 0 for none
	AcceptTLSMax   int           // TLS connections accepted per turn of a loop; 1 by default
	HandshakeMax   time.Duration // timeout of a TLS handshake; 10 s by default
	Affinity       *Affinity     // nil leaves threads unpinned

	// Lend, unless nil, provides the query buffer for a request with a big argument; see [Lender].
	Lend Lender
	// Allowance, unless nil, says how many more bytes query buffers may map. A request beyond that becomes ErrNoMemory.
	Allowance func() int
	// MayReceive, unless nil, is asked before a read makes n more bytes of a long query buffer resident. If it refuses,
	// the request becomes ErrNoMemory. It is not called during the handler's Run.
	MayReceive func(n int) bool
	// Park is for a server that is mostly idle: loops wait in the Go runtime's poller under any load, and Handler.Tick
	// is called up to two seconds late.
	Park bool

	// Warn receives the non-fatal problems that an operator should know of. It is called from any loop.
	Warn func(msg string, err error)
	// Refused is called, from any goroutine, for a connection whose TLS handshake failed or was not allowed.
	Refused func(remote string, err error)
}

// Server owns the event loops and the listeners.
type Server struct {
	handler    Handler
	warn       func(msg string, err error)
	refused    func(remote string, err error)
	limits     *resp.Limits
	lend       Lender
	allowance  func() int
	mayReceive func(n int) bool
	park       bool
	threads    threads
	merger     merger
	started    time.Time // origin of the times of all loops
	stopping   atomic.Bool
	tickNow    atomic.Bool

	// Settings that may change while the loops run.
	queryMax     atomic.Int64
	acceptMax    atomic.Int64
	acceptTLSMax atomic.Int64
	tls          atomic.Pointer[tls.Config]
	taps         tapList
	handshakes   atomic.Int64 // TLS handshakes in progress
	secureBytes  atomic.Int64 // See SecureBytes.
	open         atomic.Int64 // sockets that the loops serve
	// emptyLinks counts the multiplexed links that carry no stream; see [Loop.EmptyLinks].
	emptyLinks  atomic.Int64
	cutOffLinks atomic.Int64 // See Loop.CutOffLinks.
	connsMax    atomic.Int64 // See SetConnsMax.
	reserve     atomic.Pointer[Reserve]
	keepAlive   atomic.Int64
	backlog     atomic.Int64
	sweepPaused atomic.Bool
	active      atomic.Int64 // number of loops, counted from loop 0, that get new connections

	handshakers []*handshaker // New creates one, and Run may add more

	mptcp        bool
	mark         int
	handshakeMax time.Duration

	accepted atomic.Uint64
	secured  atomic.Uint64 // successful TLS handshakes

	// Only loop 0 uses these: the loop that gets the next connection, and whether and until when accepting is paused.
	nextLoop  int
	resting   bool
	restUntil time.Duration

	mu struct {
		sync.Mutex // guards what follows; never held while waiting
		listeners  []listener
		running    bool
		ports      streamPorts
	}

	// loops only grows, and is replaced as a whole, so that readers need no lock.
	loops atomic.Pointer[[]*Loop]
	group sync.WaitGroup // the goroutines that Run waits for
}

// Stats are totals since the start.
type Stats struct {
	NetIn, NetOut uint64 // bytes
	Reads, Writes uint64 // system calls that moved bytes
	Accepted      uint64 // connections
	Handshakes    uint64 // successful TLS handshakes

	// ThreadReads, ThreadWrites and ThreadPolls count only the loops other than loop 0.
	ThreadReads, ThreadWrites, ThreadPolls uint64
}

// New makes a server that does not listen yet. The loops exist from here on, so Listen may come before Run.
func New(cfg Config, h Handler) (*Server, error) {
	s := &Server{
		handler: h, warn: cfg.Warn, refused: cfg.Refused, limits: cfg.Limits, mptcp: cfg.MPTCP, mark: cfg.SocketMark,
		handshakeMax: handshakeMax, lend: cfg.Lend, allowance: cfg.Allowance, mayReceive: cfg.MayReceive, park: cfg.Park,
		threads: newThreads(cfg.Affinity), merger: merger{arrivals: make(chan *Loop, arrivalsMax)}, started: time.Now(),
	}
	if cfg.HandshakeMax > 0 {
		s.handshakeMax = cfg.HandshakeMax
	}
	if s.warn == nil {
		s.warn = func(string, error) {}
	}
	if s.limits == nil {
		s.limits = &resp.Limits{}
	}
	s.SetQueryBufferMax(cfg.QueryBufferMax)
	s.SetAcceptMax(cfg.AcceptMax)
	s.SetAcceptTLSMax(cfg.AcceptTLSMax)
	s.SetKeepAlive(cfg.KeepAlive)
	s.SetBacklog(cfg.Backlog)
	s.loops.Store(&[]*Loop{})
	first, err := newShaker(s)
	if err != nil {
		return nil, err
	}
	s.handshakers = []*handshaker{first}
	if err := s.SetLoops(cfg.Loops); err != nil {
		for _, l := range s.Loops() {
			l.end()
		}
		first.end()
		return nil, err
	}
	return s, nil
}

// SetLoops sets how many loops get new connections (io-threads). Surplus loops keep serving their existing connections.
// It may be called before Run, or during Run from within a handler's methods.
func (s *Server) SetLoops(n int) error {
	n = max(n, 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := len(s.Loops()); i < n; i++ {
		l, err := newLoop(s, i)
		if err != nil {
			return err
		}
		more := append(slices.Clone(s.Loops()), l)
		s.loops.Store(&more)
		if s.mu.running {
			// Owned by Run, like the other loops. Run cannot have returned, since the caller is running on a loop.
			s.group.Go(l.serve)
		}
	}
	s.active.Store(int64(n))
	return nil
}

// Run serves until ctx ends. When it returns, every connection has been closed and reported to the handler, and all
// goroutines have ended.
func (s *Server) Run(ctx context.Context) error {
	if s.stopping.Load() {
		return fmt.Errorf("run: %w", context.Canceled)
	}
	s.start()
	s.group.Go(func() { boundMonitorSleep(ctx) }) // owned by Run; ends with ctx
	stop := context.AfterFunc(ctx, func() {
		s.stopping.Store(true)
		for _, l := range s.Loops() {
			l.inbox.wake()
		}
		for _, k := range s.handshakers {
			k.inbox.wake()
		}
	})
	defer stop()
	s.group.Wait()
	for _, l := range s.Loops() {
		l.inbox.closeFresh() // A handshake may have finished after its loop ended.
	}
	s.CloseListeners()
	return nil
}

func (s *Server) start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.running = true
	// Add a handshaker for each P that the loops leave free, but keep one P idle. Otherwise the runtime's monitor thread
	// would spin, retaking Ps from the goroutines that wait in system calls.
	for len(s.handshakers) < runtime.GOMAXPROCS(0)-len(s.Loops())-1 {
		k, err := newShaker(s)
		if err != nil {
			s.warn("fewer handshakes are made at a time", err)
			break
		}
		s.handshakers = append(s.handshakers, k)
	}
	for _, k := range s.handshakers {
		s.group.Go(k.serve) // owned by Run; ends when stopping is set, within one step of a handshake
	}
	for _, l := range s.Loops() {
		s.group.Go(l.serve) // owned by Run; ends when stopping is set, within one turn
	}
}

// Wake makes loop 0 call Tick as soon as it can. Any goroutine may call it.
func (s *Server) Wake() {
	s.tickNow.Store(true)
	s.Loops()[0].inbox.wake()
}

// Loops returns the event loops, whose State may be set before Run. Any goroutine may call it.
func (s *Server) Loops() []*Loop { return *s.loops.Load() }

// LongestTurn returns how long the slowest event loop has been in its current iteration, during which its other
// connections must wait. Any goroutine may call it.
func (s *Server) LongestTurn() (longest time.Duration) {
	for _, l := range s.Loops() {
		now := time.Since(l.started)
		if began := time.Duration(l.turnBegan.Load()); began != 0 {
			longest = max(longest, now-began)
		}
	}
	return longest
}

// Stats adds up the loops' counters. Any goroutine may call it.
func (s *Server) Stats() Stats {
	st := Stats{Accepted: s.accepted.Load(), Handshakes: s.secured.Load()}
	for _, l := range s.Loops() {
		st.NetIn += l.totals.received.Load()
		st.NetOut += l.totals.written.Load()
		st.Reads += l.totals.reads.Load()
		st.Writes += l.totals.writes.Load()
		if l.Index > 0 {
			st.ThreadReads += l.totals.reads.Load()
			st.ThreadWrites += l.totals.writes.Load()
			st.ThreadPolls += l.totals.polls.Load()
		}
	}
	return st
}

// SetQueryBufferMax sets how many unparsed bytes a connection may buffer before it is closed
// (client-query-buffer-limit).
func (s *Server) SetQueryBufferMax(n int) { s.queryMax.Store(int64(orDefault(n, queryBufferMax))) }

// SetAcceptMax changes how many connections are accepted in one turn (max-new-connections-per-cycle).
func (s *Server) SetAcceptMax(n int) { s.acceptMax.Store(int64(orDefault(n, acceptMax))) }

// SetAcceptTLSMax sets how many TLS connections are accepted in one turn (max-new-tls-connections-per-cycle). They have
// a separate limit because handshakes are expensive.
func (s *Server) SetAcceptTLSMax(n int) { s.acceptTLSMax.Store(int64(orDefault(n, acceptTLSMax))) }

// SetConnsMax sets the number of connections (maxclients) beyond which a new TLS connection is closed without a
// handshake; 0 means no limit. Plain connections are left to Handler.Open, which can send an error.
func (s *Server) SetConnsMax(n int) { s.connsMax.Store(int64(n)) }

// Reserve returns how many connection slots must stay free for peers other than remote. It is called without any lock.
type Reserve func(remote string) int64

// SetReserve keeps TLS handshakes from using the last few connections allowed by SetConnsMax; r says how many.
// Otherwise the handshakes of peers that Handler.Open will reject could crowd out a peer that it would admit.
func (s *Server) SetReserve(r Reserve) { s.reserve.Store(&r) }

// SetKeepAlive changes the TCP keepalive of connections accepted from now on (tcp-keepalive).
func (s *Server) SetKeepAlive(d time.Duration) { s.keepAlive.Store(int64(d)) }

// SetBacklog sets the backlog of listeners opened from now on (tcp-backlog).
func (s *Server) SetBacklog(n int) { s.backlog.Store(int64(orDefault(n, backlogDefault))) }

// PauseSweep pauses or resumes the shrinking of query buffers (DEBUG PAUSE-CRON).
func (s *Server) PauseSweep(paused bool) { s.sweepPaused.Store(paused) }

func orDefault(n, def int) int {
	if n <= 0 {
		return def
	}
	return n
}
