package quorum

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"maps"
	"net"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"valkey/internal/vfs"
	"valkey/quorum/core"
	"valkey/quorum/core/wire"
)

// Group is this process's member of the fleet's group. Its methods may be called from any goroutine while Run runs. A
// method that blocks must not be called from the Machine or from a callback in Options, nor while holding a lock that
// they take.
type Group struct {
	opts Options
	// node belongs to the loop's goroutine.
	node *core.Node
	// disk belongs to the writer goroutine.
	disk  *diskLog
	probe diskProbe
	// boot is the number of times that the folder has been opened.
	boot uint64
	// zero is the origin of the node's monotonic clock.
	zero time.Time

	// inbox carries messages and requests to the loop. While it is full, links and callers block.
	inbox chan core.Input
	// calls carries functions for the loop to run.
	calls chan func()
	// arrived carries connections from Accept to the loop. While it is full, Accept closes them.
	arrived chan incoming
	// writes carries batches to the writer goroutine. Its capacity is 1, as the node has at most one write under way.
	writes  chan []wire.Batch
	written chan struct{}
	// done is closed when Run's loop has ended.
	done chan struct{}

	// legacyUnsaved signals that the list of members that may still speak the old protocol (WireLegacy) must be saved. Its
	// capacity is 1.
	legacyUnsaved chan struct{}

	status   atomic.Pointer[published]
	versions atomic.Pointer[versionReport]

	// mu guards the inputs that wait for the loop's next tick. They bypass inbox because their callers must not block: a
	// caller may hold a lock that the machine, and so the loop, is waiting for.
	mu struct {
		sync.Mutex
		saw    map[string]Peer
		forgot []string
		// inputs holds at most one input of each type.
		inputs []core.Input
	}
}

// published is a Status and the time at which it was taken.
type published struct {
	status Status
	at     time.Time
}

// call is a request that awaits its answer. The channel's capacity is 1, so the loop never blocks on it.
type call struct{ answer chan core.Answer }

// errLinks says that peers dial faster than they are served.
var errLinks = errors.New("too many links at a time")

// Open reads the member's folder, creating it if needed, and restores the machine from the last snapshot. Nothing runs
// before Run.
func Open(o Options) (*Group, error) {
	if o.FS == nil {
		o.FS = vfs.OS{}
	}
	if o.ID == "" || o.Machine == nil || o.Dial == nil {
		return nil, errors.New("Options lack ID, Machine or Dial")
	}
	disk, cut, err := openLog(o.FS, o.Dir, o.ID)
	if err != nil {
		return nil, err
	}
	if cut > 0 {
		o.Log.Warn().Int64("cut_bytes", cut).Str("dir", o.Dir).Msg("quorum log ended in a torn write, which was cut off")
	}
	g := &Group{
		opts: o, disk: disk, boot: disk.state.Meta.Boot, zero: time.Now(),
		inbox:   make(chan core.Input, inboxMax),
		calls:   make(chan func()),
		arrived: make(chan incoming, linksMax),
		writes:  make(chan []wire.Batch, 1),
		written: make(chan struct{}, 1),
		done:    make(chan struct{}),

		legacyUnsaved: make(chan struct{}, 1),
	}
	g.node, err = core.New(core.Config{
		Machine: o.Machine, Addr: o.Addr, Expect: o.Expect, Static: o.Static, Forget: o.Forget, Random: random,
	}, disk.state, 0)
	if err != nil {
		return nil, errors.Join(err, disk.close())
	}
	g.versions.Store(&versionReport{legacy: g.loadLegacy()})
	g.saveLegacy()
	g.probe.file = disk.lock
	g.mu.saw = map[string]Peer{}
	g.publish()
	return g, nil
}

// random returns a number from the system's secure generator, because Raft identities and group ids must not repeat.
func random() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // rand.Read never fails.
	return binary.LittleEndian.Uint64(b[:])
}

// Propose submits data to the log, waits until it is applied on this member, and returns the machine's result. The
// error is ErrNoQuorum, ErrUnknown, ErrTooLarge or ErrClosed. Unless ctx ends earlier, Propose gives up after five
// seconds, plus a few fsyncs on a slow disk.
func (g *Group) Propose(ctx context.Context, data []byte) (any, error) {
	return g.ask(ctx, func(token any) core.Input { return core.Propose{Token: token, At: time.Now(), Data: data} })
}

// Confirm is a read barrier. It returns nil once the machine has applied everything that was agreed before the call,
// and otherwise ErrNoQuorum or ErrClosed, or ErrUnknown if Run ends during the call.
func (g *Group) Confirm(ctx context.Context) error {
	_, err := g.ask(ctx, func(token any) core.Input { return core.Confirm{Token: token} })
	return err
}

// Remove removes the member with the given myid from the group. It returns once the removal is agreed; the leader then
// changes the configuration. A member that is removed while it runs stays out until its process restarts.
func (g *Group) Remove(ctx context.Context, myid string) error {
	_, err := g.ask(ctx, func(token any) core.Input { return core.Remove{Token: token, At: time.Now(), ID: myid} })
	return err
}

// Prune removes the members that this member has not heard lately, as long as two voters remain. They may rejoin.
func (g *Group) Prune(ctx context.Context) error {
	_, err := g.ask(ctx, func(token any) core.Input { return core.Prune{Token: token, At: time.Now()} })
	return err
}

// TransferLeader asks the leader to hand over to a voter. It returns when the request is on its way.
func (g *Group) TransferLeader(ctx context.Context, myid string) error {
	_, err := g.ask(ctx, func(token any) core.Input { return core.Transfer{Token: token, ID: myid} })
	return err
}

// ForceNewGroup replaces this member's group with a new one that has only this member, starting from the entries that
// it has applied. Members of the replaced group leave it and join the new one when they see it. It is for an operator,
// when a majority is lost for good. Decisions that only the lost members knew are lost.
func (g *Group) ForceNewGroup(ctx context.Context) error {
	_, err := g.ask(ctx, func(token any) core.Input { return core.Force{Token: token} })
	return err
}

// ask sends a request to the loop and waits for its answer.
func (g *Group) ask(ctx context.Context, request func(token any) core.Input) (any, error) {
	c := &call{answer: make(chan core.Answer, 1)}
	if g.closed() {
		return nil, ErrClosed
	}
	select {
	case g.inbox <- request(c):
	case <-ctx.Done():
		return nil, ErrNoQuorum
	case <-g.done:
		return nil, ErrClosed
	}
	cancelled := ctx.Done()
	for {
		select {
		case a := <-c.answer:
			return a.Result, a.Err
		case <-cancelled:
			cancelled = nil // The loop answers the request as soon as it gets the Cancel.
			select {
			case g.inbox <- core.Cancel{Token: c}:
			case <-g.done:
			}
		case <-g.done:
			select {
			case a := <-c.answer:
				return a.Result, a.Err
			default:
				return nil, ErrUnknown
			}
		}
	}
}

// Saw reports peers that discovery shows, either all of them or only new ones. It should be repeated for as long as
// discovery shows them. It never waits.
func (g *Group) Saw(peers []Peer) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, p := range peers {
		if len(g.mu.saw) < linksMax {
			g.mu.saw[p.ID] = p
		}
	}
}

// Forgot reports peers that an operator has made discovery forget. Those that are really gone no longer count toward
// the size needed to form a group. It never waits.
func (g *Group) Forgot(ids []string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, id := range ids {
		delete(g.mu.saw, id)
		if len(g.mu.forgot) < linksMax {
			g.mu.forgot = append(g.mu.forgot, id)
		}
	}
}

// SetAddr says that this member is reached at another address from now on. It never waits.
func (g *Group) SetAddr(addr string) { g.tell(core.Moved{Addr: addr}) }

// SetExpect changes how many sentinels it takes to form a group. It never waits.
func (g *Group) SetExpect(e Expect) { g.tell(e) }

// SetSecret says whether every linked peer has proved that it knows a secret. It never waits.
func (g *Group) SetSecret(proved bool) { g.tell(core.Secret(proved)) }

// Hurry says that a decision is urgent; see core.Hurry. It never waits, and is dropped if the loop is far behind.
func (g *Group) Hurry() {
	select {
	case g.inbox <- core.Hurry{}:
	default:
	}
}

// tell leaves an input for the loop's next tick, replacing any earlier input of the same type.
func (g *Group) tell(in core.Input) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.mu.inputs = slices.DeleteFunc(g.mu.inputs, func(old core.Input) bool {
		return reflect.TypeOf(old) == reflect.TypeOf(in)
	})
	g.mu.inputs = append(g.mu.inputs, in)
}

// told returns and clears the inputs left by tell, Saw and Forgot.
func (g *Group) told() []core.Input {
	g.mu.Lock()
	defer g.mu.Unlock()
	out := g.mu.inputs
	g.mu.inputs = nil
	if len(g.mu.forgot) > 0 {
		out = append(out, core.Forgot{IDs: g.mu.forgot})
		g.mu.forgot = nil
	}
	if len(g.mu.saw) > 0 {
		out = append(out, core.Saw{Peers: slices.Collect(maps.Values(g.mu.saw))})
		clear(g.mu.saw)
	}
	return out
}

// put sends an input to the loop, blocking while the inbox is full. It returns false if Run has ended.
func (g *Group) put(in core.Input) bool {
	select {
	case g.inbox <- in:
		return true
	case <-g.done:
		return false
	}
}

func (g *Group) closed() bool {
	select {
	case <-g.done:
		return true
	default:
		return false
	}
}

// Accept takes ownership of a connection that a peer has opened as a link. The caller must have authenticated the peer.
// Accept returns at once, and closes the connection if it returns an error.
func (g *Group) Accept(conn net.Conn) error {
	if g.closed() {
		conn.Close()
		return ErrClosed
	}
	select {
	case g.arrived <- incoming{conn}:
		return nil
	default:
		conn.Close()
		return errLinks
	}
}

// Status returns this member's current view of its group. It never waits.
func (g *Group) Status() Status {
	p := g.status.Load()
	s := p.status
	// The loop has stalled, so the status is too old to show that this member is in contact.
	if time.Since(p.at) > core.ElectionTimeout {
		s.InContact = false
	}
	return s
}

// Members lists the group's members as this member knows them, or returns nil if it has no group.
func (g *Group) Members() []Member {
	out := make(chan []Member, 1)
	select {
	case g.calls <- func() { out <- g.node.Members(g.now()) }:
		return <-out
	case <-g.done:
		return nil
	}
}

func (g *Group) now() time.Duration { return time.Since(g.zero) }

// publish stores the node's status for Status to read. It calls Options.Changed if more than Commit and Applied
// changed.
func (g *Group) publish() {
	next := published{g.node.Status(g.now()), time.Now()}
	last := g.status.Swap(&next)
	if g.opts.Changed == nil || last == nil {
		return
	}
	a, b := last.status, next.status
	a.Commit = 0
	a.Applied = 0
	b.Commit = 0
	b.Applied = 0
	if a != b {
		g.opts.Changed(next.status)
	}
}
