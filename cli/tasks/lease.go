package tasks

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/cli/retry"
)

const (
	// renewEvery is the interval between renewals, and renewalMax the timeout for each sentinel. Together they let a
	// renewal get past two silent sentinels within the 10 s that a lease lasts.
	renewEvery = 2 * time.Second
	renewalMax = 3 * time.Second
	// holderVariable is the environment variable in which rolling passes its holder name to its command, so that tasks
	// started by the command work under rolling's lease.
	holderVariable = "VALKEYCLI_TASK"
)

// lease gives a task the exclusive right to change some primaries. It is recorded in the sentinels' log, and lapses
// unless it is renewed.
type lease struct {
	holder string
	// names are the primaries covered. They are sorted, so that two tasks cannot deadlock.
	names []string

	// While keep runs, its goroutine owns sentinels, granted and held.
	//
	// sentinels begins with the one that last accepted a request.
	sentinels []*remote.Node
	granted   bool
	// held lists the primaries whose lease the task has had at some point.
	held []string

	// checks carries requests from [lease.check] to the goroutine that runs [lease.keep]. Closing it ends that goroutine.
	checks chan leaseCheck
	ended  chan struct{}
}

type leaseCheck struct {
	names   []string
	verdict chan error
}

// newHolder returns a unique name for this run of a task, as shown in HISTORY. It has a random part, since containers
// may share a host name and a process id.
func newHolder(task string) string {
	host, _ := os.Hostname() // The name is unique even without the host.
	return fmt.Sprintf("%s on %.64s (pid %d, run %.8s)", task, host, os.Getpid(), rand.Text())
}

func isDenial(err error) bool { return strings.HasPrefix(remote.Refusal(err), "NOLEASE") }

func (r *runner) newLease(names ...string) *lease {
	l := &lease{holder: r.holder, names: slices.Clone(names), checks: make(chan leaseCheck), ended: make(chan struct{})}
	for _, s := range r.dir.presentSentinels() {
		own := s.Another()
		own.Patience = renewalMax
		l.sentinels = append(l.sentinels, own)
	}
	return l
}

// lock takes the lease on names, waiting up to patience for another task to finish. A task calls it before it reads the
// state that it will change. If the sentinels cannot grant leases, lock adds a caveat, and keeps trying in the
// background.
func (r *runner) lock(ctx context.Context, patience time.Duration, names ...string) error {
	if r.opts.dryRun {
		return nil
	}
	l, began := r.newLease(names...), time.Now()
	var last error
	err := r.wait.within(ctx, patience, func() error {
		last = l.hold(names)
		electing := strings.HasPrefix(remote.Refusal(last), "NOQUORUM") &&
			time.Since(began) < min(briefTrouble, r.wait.timeout/2)
		if isDenial(last) || electing {
			return last
		}
		return nil
	})
	r.lease = l
	go l.keep() // The goroutine ends in release, which waits for it.
	if err == nil && last != nil {
		cause, _, _ := strings.Cut(last.Error(), ", nothing was done")
		r.ui.Caveat("there is no lease, so make sure that no other task runs (%s)", cause)
	}
	return err
}

// hold takes or renews the leases of the named primaries.
func (l *lease) hold(names []string) (first error) {
	parent := os.Getenv(holderVariable)
	for _, name := range names {
		switch err := l.send(name, "HOLD", l.holder); {
		case err == nil:
			l.granted = true
			if !slices.Contains(l.held, name) {
				l.held = append(l.held, name)
			}
		case !isDenial(err):
			first = cmp.Or(first, err)
		case parent != "" && strings.HasSuffix(remote.Refusal(err), parent):
		case slices.Contains(l.held, name):
			return retry.Final(err) // The lease was lost, so another task has run since this one made its plan.
		default:
			return err
		}
	}
	return first
}

// send tries SENTINEL TASK on each sentinel until one accepts it, since a sentinel that is cut off may deny a lease
// that the majority would grant. If all fail, it returns the most informative error.
func (l *lease) send(args ...string) (failure error) {
	for i, s := range l.sentinels {
		err := s.Order(append([]string{"SENTINEL", "TASK"}, args...)...)
		if err == nil {
			l.sentinels = slices.Concat(l.sentinels[i:], l.sentinels[:i])
			return nil
		}
		if failure == nil || weight(err) > weight(failure) {
			failure = err
		}
	}
	if client.UnknownSubcommand.In(remote.Refusal(failure)) {
		return errNoLeases
	}
	return failure
}

// weight ranks an error by how much it reveals about the lease. No reply at all ranks lowest.
func weight(err error) int {
	code, _, _ := strings.Cut(remote.Refusal(err), " ")
	return slices.Index([]string{"ERR", "NOPERM", "NOQUORUM", "NOLEASE"}, code)
}

var errNoLeases = errors.New("the sentinels that answer are Valkey's, or of release 0.4.0 or older")

// keep renews the lease in the background, even while the task waits for a shell command or for the operator. It
// ignores unreachable sentinels, which are a matter for the task's health check.
func (l *lease) keep() {
	defer close(l.ended)
	var denial error
	renew := func(names []string) {
		if retry.IsFinal(denial) {
			return
		}
		if names == nil || denial != nil {
			names = l.names
		}
		if err := l.hold(names); err == nil || isDenial(err) {
			denial = err
		}
	}
	tick := time.Tick(renewEvery)
	for {
		select {
		case <-tick:
			renew(nil)
		case asked, open := <-l.checks:
			if !open {
				return
			}
			if l.granted || denial != nil { // Renew now, as the process may have been suspended since the last renewal.
				renew(asked.names)
			}
			asked.verdict <- denial
		}
	}
}

// check returns an error if another task holds the lease, in which case this task must take no further step. l may be
// nil. If names are given, it relies on the last renewal for the other primaries.
//
// An error that is not final means that this task has never had the lease, and is worth retrying, since the holder may
// be long gone. For example, a sentinel that has just been upgraded finds in its log the lease of the task that
// downgraded it to a release without leases. It takes one lease period to see that this lease is not being renewed.
func (l *lease) check(names ...string) error {
	if l == nil {
		return nil
	}
	verdict := make(chan error, 1)
	l.checks <- leaseCheck{names, verdict}
	return <-verdict
}

// release ends the lease, and records in HISTORY whether the task succeeded. It omits the text of failure, which may
// quote a secret value. l may be nil.
func (l *lease) release(failure error) {
	if l == nil {
		return
	}
	close(l.checks)
	<-l.ended
	defer l.close()
	if !l.granted {
		return
	}
	outcome := "it has succeeded"
	if failure != nil {
		outcome = "it has failed, or was called off"
	}
	for _, name := range l.names {
		_ = l.send(name, "END", l.holder, outcome) // If this fails, the lease lapses by itself.
	}
}

func (l *lease) close() {
	for _, s := range l.sentinels {
		s.Close()
	}
}

// recordBackup reports a completed backup to the sentinels, for their metric of the latest backup's age.
func recordBackup(r *runner, names []string, d *dumps.Dump) {
	l := r.newLease()
	defer l.close()
	var err error
	for _, name := range names {
		err = cmp.Or(err, l.send(name, "BACKUP", l.holder, d.String()))
	}
	if err != nil && !errors.Is(err, errNoLeases) {
		r.ui.Say("Note: the sentinels have not recorded this backup: %v", err)
	}
}

// keepOthersOut excludes concurrent tasks. Without sentinels there is no task lease to do that. So a task names its
// connection to each node, and then looks for another task's name in CLIENT LIST. Of two tasks, at least the later one
// stops. The name disappears with the connection. A task that has begun does not stop for another.
func keepOthersOut(r *runner, n *remote.Node, hasBegun bool) error {
	const prefix = "valkey-cli-task:"
	if r.opts.dryRun {
		return nil
	}
	own := prefix + url.QueryEscape(r.holder)
	if err := n.Order("CLIENT", "SETNAME", own); err != nil || hasBegun {
		return err
	}
	clients, err := n.OtherClients()
	for _, other := range clients {
		if name, isTask := strings.CutPrefix(other["name"], prefix); isTask && other["name"] != own {
			holder, _ := url.QueryUnescape(name) // The name is only used in the message.
			return retry.Finalf("another task is running: %q, as the client %s of %s", holder, other["id"], n)
		}
	}
	return err
}
