package main

import (
	"fmt"
	"path/filepath"
	"strings"

	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

const (
	frontPort    = 6400
	sessionCount = 4
)

// canKeepSessions reports whether c can run with the feature "receipts" (sessions that survive a crash of the primary):
// only in strict mode, and not with the events that run their own checks.
func canKeepSessions(c crossing) bool {
	return c.mode == strict && !c.event.harm.checksItself()
}

// startFront gives the clients a front port that keeps sessions. No event strikes it.
func startFront(t *trial) error {
	var sentinels []string
	for _, m := range t.machines {
		sentinels = append(sentinels, m.sentinel.node.Addr)
	}
	front, err := t.access.newProcess(t.access.host, "front", filepath.Join(t.bin, sentinelProgram), frontPort)
	if err != nil {
		return err
	}
	front.Wrapper = []string{"env", "VALKEY_FRONT_SENTINEL_AUTH=" + tester}
	front.Command = []string{
		front.Command[0], "front", "--bind", t.access.host.IP.String(), "--port", fmt.Sprint(frontPort),
		"--name", ha.Name, "--sentinels", strings.Join(sentinels, ","), "--sentinel-user", tester,
	}
	front.Command = append(front.Command, t.shipped.FrontOptions...)
	if err := front.Start(); err != nil {
		return err
	}
	t.front = front
	return front.AwaitReady(t.ctx, func() error {
		_, err := front.ask("PING")
		return err
	})
}

// startSessions starts the clients of the front port, if the trial has one, and waits until each is served.
func (t *trial) startSessions() error {
	if t.front == nil {
		return nil
	}
	t.sessions = traffic.NewApplication(t.ctx, reconnectPause)
	for i := range sessionCount {
		t.sessions.BlockingCounter(fmt.Sprint("session ", i+1), t.front.node.Dial, patience)
	}
	return t.sessions.AwaitService(t.began, patience)
}

// endSessions stops the clients of the front port, if they run, and records the failures that they have seen.
func (t *trial) endSessions() {
	if t.sessions == nil {
		return
	}
	outcomes, outage := t.sessions.Settle(patience)
	t.sessions.Stop()
	t.sessions = nil
	t.check(checkRecovery, outage)
	for _, o := range outcomes {
		if t.keepsCounters() && o.Lost+o.Doubled > 0 {
			t.check(checkLoss, fmt.Errorf("%s has %d increments lost and %d doubled", o.Client, o.Lost, o.Doubled))
		}
		if t.keepsSessions() && len(o.Errors) > 0 {
			t.check(checkSession, fmt.Errorf("%s: %s", o.Client, o.Errors[0]))
		}
	}
}
