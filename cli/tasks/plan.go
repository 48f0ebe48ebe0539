package tasks

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
)

// plan is what a task is going to do.
type plan struct {
	title string
	notes []string
	steps []step
	// question, if not empty, must be answered with yes before the first step.
	question string

	// healthy returns why the fleet is not healthy, or nil. Before each step, the task waits for nil.
	healthy func() error
	// abort, if not nil, cleans up after a failure or an interruption, and describes the state in which that leaves the
	// fleet.
	abort func() string
	// result returns the last line to print after a success.
	result func() string
	// direct, if not nil, runs the whole task without a plan. All other fields are then ignored.
	direct func(context.Context) error
}

// step is one action of a plan. It must be safe to repeat in a later run.
type step struct {
	text string
	run  func(context.Context) error
	// recovers marks a step that repairs what an earlier step has disturbed, and so does not wait for a healthy fleet
	// first.
	recovers bool
}

func (p *plan) add(run func(context.Context) error, format string, args ...any) {
	p.steps = append(p.steps, step{text: fmt.Sprintf(format, args...), run: run})
}

func (p *plan) addRecovery(run func(context.Context) error, text string) {
	p.steps = append(p.steps, step{text: text, run: run, recovers: true})
}

func (p *plan) note(format string, args ...any) {
	p.notes = append(p.notes, fmt.Sprintf(format, args...))
}

// doubt adds a note about something that the task cannot guarantee, and makes the plan ask for confirmation.
func (p *plan) doubt(format string, args ...any) {
	p.note(format, args...)
	p.question = cmp.Or(p.question, "Continue all the same?")
}

const (
	pollEvery     = 100 * time.Millisecond
	progressEvery = 2 * time.Second
	// settleMax is how long a fleet may be unhealthy without a sign of recovery. It exceeds the 10 s interval at which
	// sentinels poll their servers' INFO.
	settleMax = 20 * time.Second
	// briefTrouble is how long a task waits for a replica that it can do without.
	briefTrouble = 3 * time.Second
)

// runner holds the state that every task needs during one run.
type runner struct {
	Shell
	settings
	// sentinels are those on the command line. No other sentinel is contacted, so no other gets their password.
	sentinels []*remote.Node
	// servers holds a node for each server seen so far, by address.
	servers map[string]*remote.Node
	// own holds further connections, which are closed when the task ends.
	own []*remote.Node

	// absent lists the servers and sentinels that the task leaves out.
	absent []*remote.Node
	// absences has the reason for each of those.
	absences map[*remote.Node]string
	// majoritySuffices relaxes the health check to a majority of the sentinels, for a task that stops none of them.
	majoritySuffices bool
	// needsNoFailover relaxes the health check for a task that keeps the primary: it requires neither a majority nor a
	// replica.
	needsNoFailover bool
	// changesLinks makes the health check ignore the connection failures that failover rehearsals find, since the task
	// itself may cause or cure them.
	changesLinks bool

	// holder identifies this run to other tasks, as the holder of the lease.
	holder string
	// lease is nil until the task has asked for one.
	lease *lease
	// caveats are notes that came up before the plan existed. They are printed with its notes.
	caveats []string
	// checks are the plan's "Checked:" lines, which say what the task has verified.
	checks []string
	// service monitors that clients can write. It is nil if the task does not monitor that.
	service *service

	// files are closed when the task ends.
	files []io.Closer

	// sparePassword is a second password to try on any server that refuses the first; see node.spare.
	sparePassword string

	// heartbeat, if not nil, is called on each poll of every wait. An error from it ends the wait.
	heartbeat func() error
	// toldAt is when the last line was printed, for throttling progress messages.
	toldAt time.Time
	// metered counts the bytes of all dumps that were sent, received or checked, as a sign of progress.
	metered atomic.Int64
}

func (r *runner) caveat(format string, args ...any) {
	r.caveats = append(r.caveats, fmt.Sprintf(format, args...))
}

func (r *runner) checked(format string, args ...any) {
	r.checks = append(r.checks, fmt.Sprintf(format, args...))
}

func newRunner(shell Shell, set settings) *runner {
	r := &runner{Shell: shell, settings: set, servers: map[string]*remote.Node{}, toldAt: time.Now()}
	r.absences = map[*remote.Node]string{}
	if shell.Group == nil {
		return r
	}
	for _, t := range shell.Group.Sentinels() {
		r.sentinels = append(r.sentinels, &remote.Node{Kind: "sentinel", Target: t})
	}
	return r
}

func (r *runner) close() {
	for _, f := range r.files {
		_ = f.Close() // The file was only read, or is a scratch file.
	}
	for _, n := range slices.Concat(r.sentinels, r.own) {
		n.Close()
	}
	for _, n := range r.servers {
		n.Close()
	}
}

// execute prints a plan and carries it out.
func (r *runner) execute(ctx context.Context, p *plan) error {
	if p.direct != nil {
		return p.direct(ctx)
	}
	r.say("%s", p.title)
	for i, s := range p.steps {
		r.say("  %d. %s", i+1, s.text)
	}
	for _, check := range slices.Compact(r.checks) { // Shards often yield identical lines.
		r.say("Checked: %s", check)
	}
	for _, note := range slices.Concat(p.notes, r.caveats) {
		r.say("Note: %s", note)
	}
	if r.dryRun {
		r.say("Dry run: nothing was changed.")
		return nil
	}
	if err := r.confirm(ctx, p.question); err != nil {
		return fmt.Errorf("%w\nNothing was changed", err)
	}
	for i, s := range p.steps {
		if err := r.take(ctx, p, i); err != nil {
			err = fmt.Errorf("step %d (%s): %w", i+1, s.text, err)
			if p.abort != nil {
				err = fmt.Errorf("%w\n%s", err, r.clearUp(p))
			}
			return err
		}
	}
	r.say("%s", p.result())
	return nil
}

// clearUp aborts p, and describes the state in which that leaves the fleet. The text from abort comes last, because
// scripts look for its advice in the last line.
func (r *runner) clearUp(p *plan) string {
	watched := r.service
	r.heartbeat = nil // Nothing may interrupt the cleanup.
	r.service = nil
	state := p.abort()
	if watched == nil {
		return state
	}
	if err := r.awaitWithin(context.Background(), watched.limit, watched.check); err != nil {
		return fmt.Sprintf("Writes have NOT resumed: %v\n%s", err, state)
	}
	return "Clients can write now\n" + state
}

func (r *runner) take(ctx context.Context, p *plan, i int) error {
	s := p.steps[i]
	if !s.recovers {
		if err := r.settle(ctx, func() error {
			if err := p.healthy(); err != nil {
				return err
			}
			return r.lease.check()
		}); err != nil {
			return err
		}
	}
	r.say("[%d/%d] %s", i+1, len(p.steps), s.text)
	err := s.run(ctx)
	if err == nil {
		err = r.awaitWrites(ctx)
	}
	if err != nil && ctx.Err() != nil {
		return report.ErrInterrupted // Report the interruption, not the error that it has caused.
	}
	return err
}

func (r *runner) confirm(ctx context.Context, question string) error {
	switch {
	case question == "" || r.yes:
		return nil
	case !r.Terminal:
		return errors.New("there is no terminal to ask on: add --yes")
	}
	fmt.Fprintf(r.Errs, "%s Type yes: ", question)
	answer := make(chan string, 1)
	go func() { // The goroutine ends with the input line, or with the program.
		line, _ := bufio.NewReader(r.In).ReadString('\n') // A read error leaves no "yes", and so refuses.
		answer <- line
	}()
	select {
	case <-ctx.Done():
		return report.ErrInterrupted
	case line := <-answer:
		if !strings.EqualFold(strings.TrimSpace(line), "yes") {
			return errors.New("the answer was not yes")
		}
		return nil
	}
}

func (r *runner) say(format string, args ...any) {
	fmt.Fprintf(r.Out, format+"\n", args...)
	r.toldAt = time.Now()
}

// progress prints a line, unless another was printed within progressEvery.
func (r *runner) progress(format string, args ...any) {
	if time.Since(r.toldAt) >= progressEvery {
		r.say("      "+format, args...)
	}
}

// await polls obstacle until it returns nil, for up to --timeout.
func (r *runner) await(ctx context.Context, obstacle func() error) error {
	return r.awaitWithin(ctx, r.timeout, obstacle)
}

// settle is like await, for a fleet that ought to be healthy already: it gives up after settleMax. A broken fleet is
// better reported than waited for, especially while a task has half changed it or is holding its writes.
func (r *runner) settle(ctx context.Context, obstacle func() error) error {
	return r.awaitWithin(ctx, min(settleMax, r.timeout), obstacle)
}

func (r *runner) awaitWithin(ctx context.Context, patience time.Duration, obstacle func() error) error {
	start := time.Now()
	var err error
	for end := start.Add(patience); ctx.Err() == nil; {
		if err := r.beat(err); err != nil {
			return err
		}
		if err = obstacle(); err == nil || retry.IsFinal(err) {
			return err
		}
		if retry.IsBusy(err) {
			end = time.Now().Add(patience)
		}
		if waited := time.Since(start); time.Now().After(end) || waited > r.timeout {
			return fmt.Errorf("after %s: %w", waited.Round(time.Second), err)
		}
		cause, _, _ := strings.Cut(err.Error(), "; ") // Omit any advice, such as FORCE, which is wrong for a passing problem.
		r.progress("waiting: %s", cause)
		select {
		case <-ctx.Done():
		case <-time.After(pollEvery):
		}
	}
	return report.ErrInterrupted
}

// beat runs the checks that can end any wait: r.service, which monitors that clients can write, and r.heartbeat. If the
// heartbeat returns errStalled, beat appends obstacle, the reason for the wait, as the likely cause.
func (r *runner) beat(obstacle error) error {
	if err := r.service.watch(); err != nil || r.heartbeat == nil {
		return err
	}
	err := r.heartbeat()
	if errors.Is(err, errStalled) && obstacle != nil {
		return fmt.Errorf("%w: %w", err, obstacle)
	}
	return err
}
