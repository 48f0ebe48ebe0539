package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

const checkEvery = 2 * time.Second

// check is something that an operator's monitoring runs. Its error is an alarm.
type check struct {
	name string
	run  func(context.Context) error
}

func (s *site) checks() []check {
	if s.isStockCluster() {
		return []check{{"CLUSTER INFO", s.checkSlots}}
	}
	checks := []check{{"CKQUORUM", s.checkQuorum}}
	if !s.subject.isStock() {
		checks = append(checks, check{"status", s.checkStatus})
	}
	return checks
}

func (s *site) checkQuorum(context.Context) error {
	reply, err := ha.Ask(s.sparedSentinel(), askMax, "SENTINEL", "CKQUORUM", ha.Name)
	if text := fmt.Sprint(reply); strings.Contains(text, "Warning") {
		return errors.New(text)
	}
	return err
}

func (s *site) checkStatus(ctx context.Context) error { return s.task(ctx, "status", "--check") }

// task runs a task of valkey-cli at the desk.
func (s *site) task(ctx context.Context, words ...string) error {
	args := slices.Concat(s.deskWrapper,
		[]string{s.subject.program("cli"), "--sentinel", strings.Join(s.view.SentinelAddrs(), ",")}, words)
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "VALKEYCLI_AUTH="+password)
	_, err := s.desk.Output(cmd)
	return err
}

// awaitCalm waits until no check raises an alarm, so that a later one is due to the fault.
func (s *site) awaitCalm(ctx context.Context) error {
	for _, c := range s.checks() {
		if err := testenv.PollEvery(ctx, testenv.Patience, lookEvery, func() error { return c.run(ctx) }); err != nil {
			return fmt.Errorf("%s without a fault: %w", c.name, err)
		}
	}
	return nil
}

// monitor runs the checks until stop, which returns the names of those that have raised an alarm.
func (s *site) monitor(ctx context.Context) (stop func() []string) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	checks := s.checks()
	alarmed := make([]string, len(checks))
	for i, c := range checks {
		running.Go(func() {
			for ; ctx.Err() == nil; _ = testenv.Pause(ctx, checkEvery) {
				if c.run(ctx) != nil && ctx.Err() == nil {
					alarmed[i] = c.name
					return
				}
			}
		})
	}
	return func() []string {
		cancel()
		running.Wait()
		return slices.DeleteFunc(alarmed, func(name string) bool { return name == "" })
	}
}
