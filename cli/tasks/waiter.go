package tasks

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"valkey/cli/report"
	"valkey/cli/retry"
)

const (
	pollEvery = 100 * time.Millisecond
	// settleMax is how long a fleet may be unhealthy without a sign of recovery. It exceeds the 10 s interval at which
	// sentinels poll their servers' INFO.
	settleMax = 20 * time.Second
	// briefTrouble is how long a task waits for a replica that it can do without.
	briefTrouble = 3 * time.Second
)

// waiter polls for conditions. Meanwhile it watches that clients can write.
type waiter struct {
	ui *report.Console
	// timeout limits each wait, and maxStall the time for which writes may stop.
	timeout, maxStall time.Duration
	// service monitors that clients can write. It is nil if the task does not monitor that.
	service *service
	// heartbeat, if not nil, is called on each poll of every wait. An error from it ends the wait.
	heartbeat func() error
}

// until polls obstacle until it returns nil, for up to --timeout.
func (w *waiter) until(ctx context.Context, obstacle func() error) error {
	return w.within(ctx, w.timeout, obstacle)
}

// settle is like until, for a fleet that ought to be healthy already: it gives up after settleMax. A broken fleet is
// better reported than waited for, especially while a task has half changed it or is holding its writes.
func (w *waiter) settle(ctx context.Context, obstacle func() error) error {
	return w.within(ctx, min(settleMax, w.timeout), obstacle)
}

// forHealth is like settle, for the first health check of the fleet name.
func (w *waiter) forHealth(ctx context.Context, name string, check func() error) error {
	err := w.settle(ctx, check)
	if err != nil && !retry.IsFinal(err) && ctx.Err() == nil {
		return fmt.Errorf("%s is not healthy %w", name, err)
	}
	return err
}

// within is like until, but gives up after patience without an error that is marked as busy.
func (w *waiter) within(ctx context.Context, patience time.Duration, obstacle func() error) error {
	start := time.Now()
	var err error
	for end := start.Add(patience); ctx.Err() == nil; {
		if err := w.beat(err); err != nil {
			return err
		}
		if err = obstacle(); err == nil || retry.IsFinal(err) {
			return err
		}
		if retry.IsBusy(err) {
			end = time.Now().Add(patience)
		}
		if waited := time.Since(start); time.Now().After(end) || waited > w.timeout {
			return fmt.Errorf("after %s: %w", waited.Round(time.Second), err)
		}
		cause, _, _ := strings.Cut(err.Error(), "; ") // Omit any advice, such as FORCE, which is wrong for a passing problem.
		w.ui.Progress("waiting: %s", cause)
		select {
		case <-ctx.Done():
		case <-time.After(pollEvery):
		}
	}
	return report.ErrInterrupted
}

// beat runs the checks that can end any wait: w.service, which monitors that clients can write, and w.heartbeat. If the
// heartbeat returns errStalled, beat appends obstacle, the reason for the wait, as the likely cause.
func (w *waiter) beat(obstacle error) error {
	if err := w.service.watch(); err != nil || w.heartbeat == nil {
		return err
	}
	err := w.heartbeat()
	if errors.Is(err, errStalled) && obstacle != nil {
		return fmt.Errorf("%w: %w", err, obstacle)
	}
	return err
}
