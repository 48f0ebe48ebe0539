package scripts

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"valkey/sentinel/monitor"
)

// bench drives a Queue with a virtual clock and fake processes.
type bench struct {
	*Queue
	now    time.Duration
	events []string
	begun  []*Job
}

func newBench() *bench {
	b := &bench{}
	b.Queue = New(func(e monitor.Emit) {
		if e.Level != monitor.Debug {
			b.events = append(b.events, e.Name+" "+e.Payload)
		}
	})
	return b
}

// start starts every script that is due.
func (b *bench) start() {
	for j := b.Next(b.now); j != nil; j = b.Next(b.now) {
		b.begun = append(b.begun, j)
		b.Started(j, len(b.begun))
	}
}

func (b *bench) notify(path string) (dropped *Job) {
	defer b.start()
	return b.Add(monitor.Script{Path: path}, b.now)
}

// end ends the i-th process.
func (b *bench) end(i, code, signal int) {
	b.Ended(b.begun[i], code, signal, b.now)
	b.start()
}

// wait advances the clock to the queue's deadline, and returns the time that passed.
func (b *bench) wait(t *testing.T) time.Duration {
	t.Helper()
	at, ok := b.Deadline()
	if !ok {
		t.Fatal("nothing is due")
	}
	d := at - b.now
	b.now = at
	return d
}

func (b *bench) expect(t *testing.T, want ...string) {
	t.Helper()
	if !slices.Equal(b.events, want) {
		t.Errorf("events %q, want %q", b.events, want)
	}
	b.events = nil
}

func (b *bench) expectEmpty(t *testing.T) {
	t.Helper()
	_, due := b.Deadline()
	if running, all := b.Counts(); running != 0 || all != 0 || due {
		t.Errorf("%d of %d scripts run; a deadline: %t", running, all, due)
	}
}

func TestDone(t *testing.T) {
	b := newBench()
	b.notify("/notify")
	if j := b.Jobs(); len(j) != 1 || !j[0].Running || j[0].PID != 1 || j[0].Tries != 1 {
		t.Errorf("jobs %+v", j)
	}
	b.end(0, 0, 0)
	b.notify("/notify")
	b.end(1, 3, 0)
	b.expect(t, "-script-error /notify 0 3")
	b.expectEmpty(t)
}

// TestRetries lets a script fail until it is given up, and checks the delays between its tries.
func TestRetries(t *testing.T) {
	b := newBench()
	b.notify("/notify")
	for try := range triesMax - 1 {
		b.end(try, try%2, 1-try%2) // The script fails alternately by a signal and with exit code 1.
		if got, want := b.wait(t), 30*time.Second<<try; got != want || len(b.begun) != try+1 {
			t.Fatalf("try %d is due after %v, want %v; %d have begun", try+2, got, want, len(b.begun))
		}
		b.start()
	}
	b.expect(t)
	b.end(triesMax-1, 1, 0)
	b.expect(t, "-script-error /notify 0 1")
	b.expectEmpty(t)
}

func TestTimeout(t *testing.T) {
	b := newBench()
	b.SetTimings(monitor.Timings{ScriptMaxRuntime: 5 * time.Second, ScriptRetryDelay: 7 * time.Second})
	b.notify("/slow")
	if got := b.wait(t); got != 5*time.Second || b.Overdue(b.now-1) != nil || len(b.Overdue(b.now)) != 1 {
		t.Errorf("not killed after 5 s; the deadline was %v", got)
	}
	if _, due := b.Deadline(); due || b.Overdue(b.now) != nil {
		t.Error("killed twice")
	}
	b.end(0, 0, 9)
	b.expect(t, "-script-timeout /slow 1")
	if got := b.wait(t); got != 7*time.Second {
		t.Errorf("retried after %v", got)
	}
}

// TestFullQueue checks that a full queue drops the oldest notification script that is not running, and never a
// reconfiguration script.
func TestFullQueue(t *testing.T) {
	b := newBench()
	b.Add(monitor.Script{Path: "retried", Reconfig: true}, b.now)
	b.start()
	b.end(0, 1, 0)
	for i := range queueMax {
		if j := b.notify(strconv.Itoa(i)); j != nil {
			t.Fatalf("%+v was dropped for number %d", j, i)
		}
	}
	if j := b.notify("one more"); j == nil || j.Path != strconv.Itoa(RunningMax) {
		t.Errorf("dropped %+v", j)
	}
	if running, all := b.Counts(); running != RunningMax || all != queueMax+1 {
		t.Errorf("%d of %d scripts run", running, all)
	}
	if got := b.wait(t); got != 30*time.Second {
		t.Errorf("something is due after %v", got)
	}
	b.Ended(b.begun[1], 0, 0, b.now) // One more notification may run now.
	if j := b.Next(b.now); j == nil || j.Path != "retried" {
		t.Errorf("%+v starts before the reconfiguration", j)
	}
}

// TestNoProcess: starting the script's process fails on all ten tries.
func TestNoProcess(t *testing.T) {
	b := newBench()
	b.Add(monitor.Script{Path: "/x"}, b.now)
	for range triesMax {
		b.wait(t)
		b.Postpone(b.Next(b.now), b.now)
		b.expect(t, "-script-error /x 99 0")
	}
	b.expectEmpty(t)
}
