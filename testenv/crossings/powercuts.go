package main

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/lab"
)

// A strict primary sends a write while it fsyncs it. This file has the events that cut the power in between, when a
// replica has a write that the primary's disk lacks.

const (
	primaryPowerCut = "primary-power-cut"
	fleetPowerCut   = "fleet-power-cut"

	// diskStall is how long the primary's disk holds the write back. The power fails well before that.
	diskStall = 4 * time.Second
	// spreadMax is how long the write may take to reach the replicas' files.
	spreadMax = time.Second
	// replyWait gives the replicas time to fsync the write, and a faulty primary time to acknowledge it.
	replyWait = 300 * time.Millisecond
	// overtakeTries allows for a busy machine, where the primary may begin to wait for its disk before it has sent the
	// write.
	overtakeTries = 3
)

// canLosePower reports whether c promises to survive a power cut, and has data that fits the disks.
func canLosePower(c crossing) bool {
	return c.mode.isStrict() && c.persistence == aofAlways && c.state.name == healthy && !c.feature.evicts
}

func installPowerCuts(t *trial) (err error) {
	for _, m := range t.machines {
		err = errors.Join(err, m.server.configure("enable-debug-command yes\n"))
	}
	return errors.Join(err, giveDisks(t))
}

// cutPowerOf cuts the power of some machines at the same moment. They stay off.
func cutPowerOf(victims []*machine) (err error) {
	for _, m := range victims {
		for _, p := range m.processes() {
			p.Freeze()
		}
	}
	for _, m := range victims {
		err = errors.Join(err, m.disk.CutPower())
		m.stop(syscall.SIGKILL)
		err = errors.Join(err, m.disk.Remount())
	}
	return err
}

// overtaking is a tracked write that has reached replicas before the primary's disk.
type overtaking struct {
	write            history.Write
	primary          *machine
	holders, lacking []*machine
}

// cutPrimaryPower cuts the power of the primary's machine, which returns at once or stays off until the repair.
func cutPrimaryPower(t *trial) error {
	o, err := t.overtakeDisk()
	if err != nil {
		return err
	}
	// The kernel outlives the cut, and must not tell the others that the connections have ended.
	if err := errors.Join(t.isolate(o.primary), t.cutDuring(o, []*machine{o.primary})); err != nil {
		return err
	}
	if t.draw("return", 2) == 0 {
		t.describeCut(o, "the primary stays off")
		return nil
	}
	t.describeCut(o, "the primary returns at once")
	return t.endFaults()
}

// cutFleetPower cuts the power of all machines. The seed chooses how they return.
func cutFleetPower(t *trial) error {
	o, err := t.overtakeDisk()
	if err != nil {
		return err
	}
	if err := errors.Join(t.cutDuring(o, t.machines), t.bridge.Heal()); err != nil {
		return err
	}
	switch n := t.draw("return", fleetSize+2); n {
	case fleetSize:
		t.describeCut(o, "all return together")
	case fleetSize + 1:
		t.describeCut(o, "the primary returns first")
		if err := t.startAllBut(t.copies[1].server, t.copies[2].server); err != nil {
			return err
		}
		pause(t.ctx, holdTime)
	default:
		t.describeCut(o, [fleetSize]string{"the primary", "the first replica", "the second replica"}[n]+" stays off")
		return t.startAllBut(t.copies[n].processes()...)
	}
	return startAll(t.processes())
}

func (t *trial) startAllBut(off ...*process) error {
	return startAll(slices.DeleteFunc(t.processes(), func(p *process) bool { return slices.Contains(off, p) }))
}

func (t *trial) describeCut(o overtaking, sequel string) {
	t.outcome = "both replicas are ahead, and " + sequel
	if len(o.lacking) > 0 {
		t.outcome = "the first replica is ahead, and " + sequel
	}
	t.say("%s", t.outcome)
}

// overtakeDisk makes a write that reaches one replica or both, and leaves the primary's disk stalled.
func (t *trial) overtakeDisk() (o overtaking, err error) {
	end := 2 + t.draw("holders", 2)
	for range overtakeTries {
		o = overtaking{primary: t.copies[0], holders: t.copies[1:end], lacking: t.copies[end:]}
		if o.write, err = t.writePastDisk(o); err == nil {
			return o, nil
		}
		t.say("the write has not overtaken the disk: %v", err)
		o.primary.server.Kill() // It answers too slowly for a command to end the stall.
		if err := errors.Join(t.endFaults(), t.await(recoveryMax, t.whole)); err != nil {
			return o, err
		}
	}
	return o, err
}

func (t *trial) writePastDisk(o overtaking) (w history.Write, err error) {
	conn, err := o.primary.server.node.Dial(askMax)
	if err != nil {
		return w, err
	}
	defer conn.Close()
	for _, m := range o.lacking {
		if err := lab.Drop([]*lab.Host{o.primary.Host}, []*lab.Host{m.Host}); err != nil {
			return w, err
		}
	}
	// Both commands must run in one batch, since a server with a stalled disk soon reads no more requests.
	w = t.clients.Begin()
	request := testenv.AppendCommand(nil, "DEBUG", "AOF-FLUSH-SLEEP", diskStall.Microseconds())
	err = conn.Send(testenv.AppendCommand(request, "SADD", journalKey, w.Number))
	if err == nil {
		err = testenv.Poll(t.ctx, spreadMax, func() error { return expectLogged(o.holders, w, true) })
	}
	w = t.clients.End(w, awaitAdded(conn))
	return w, errors.Join(err, expectLogged(o.lacking, w, false))
}

// awaitAdded returns nil if the write behind a DEBUG command is acknowledged.
func awaitAdded(conn *testenv.Client) error {
	if _, err := conn.ReadWithin(replyWait); err != nil {
		return err
	}
	reply, err := conn.ReadWithin(replyWait)
	if err == nil && reply != int64(1) {
		return fmt.Errorf("the reply is %v", reply)
	}
	return err
}

// cutDuring cuts the victims' power, and proves from their files that only the holders have the write. Machines that
// stay on may have failed over by then, and passed it on.
func (t *trial) cutDuring(o overtaking, victims []*machine) error {
	err := cutPowerOf(victims)
	for _, m := range victims {
		err = errors.Join(err, expectLogged([]*machine{m}, o.write, slices.Contains(o.holders, m)))
	}
	if err == nil && o.write.Outcome == history.Acknowledged {
		t.check(checkLoss, fmt.Errorf("%s has acknowledged a write that its disk lacks", o.primary.Name))
	}
	return err
}

// expectLogged returns an error unless the AOF of each machine has w, or lacks it if want is false.
func expectLogged(machines []*machine, w history.Write, want bool) error {
	logged := testenv.AppendCommand(nil, "SADD", journalKey, w.Number)
	for _, m := range machines {
		files, err := readFiles(filepath.Join(m.disk.Dir, logFolder))
		if err != nil {
			return err
		}
		has := false
		for _, content := range files {
			has = has || bytes.Contains(content, logged)
		}
		switch {
		case want && !has:
			return fmt.Errorf("the AOF of %s lacks write %d", m.Name, w.Number)
		case has && !want:
			return fmt.Errorf("the AOF of %s already has write %d", m.Name, w.Number)
		}
	}
	return nil
}
