package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// state is the condition in which the event finds the fleet. All fields but name are optional.
type state struct {
	name  string
	needs need
	// fits reports whether the state can occur in a crossing. If fits is nil, it can occur in all.
	fits func(crossing) bool
	// fault says that a server is missing or behind, so that a harmful event is a second fault.
	fault bool
	// anyVictim lets the seed choose the primary as the machine that the state affects. Otherwise the victim is a replica.
	anyVictim bool
	// mayStop reports whether the docs allow the fleet to refuse writes in this state.
	mayStop func(*trial) bool
	data    oldData
	// prepare runs before the fleet first starts. enter puts the fleet into the state while clients write. leave ends the
	// state once all processes run again, and may be called more than once.
	prepare, enter, leave func(*trial) error
}

const (
	healthy        = "healthy"
	machineDown    = "machine-down"
	nearlyFull     = "memory-90"
	fullDisk       = "full-disk"
	tightDisk      = "tight-disk"
	smallContainer = "small-container"
	otherSettings  = "other-settings"
)

var states = []*state{
	{name: healthy},
	{name: machineDown, fault: true, enter: switchOff},
	{name: "long-sync", fault: true, enter: beginLongSync, leave: endDelays},
	{name: "long-load", fault: true, enter: beginLongLoad, leave: endDelays},
	{
		name:  nearlyFull,
		data:  oldData{valueBytes: 8 << 10, listItems: 2000, evictable: true},
		enter: func(t *trial) error { return t.limitMemory(90) },
	},
	{name: smallContainer, needs: needsCgroup, data: oldData{valueBytes: 56 << 10}, prepare: confine},
	{name: "slow-disk", needs: needsStrace, fault: true, anyVictim: true, enter: delayFsyncs, leave: restoreFsyncs},
	{
		name: fullDisk, needs: needsMounts, fault: true, anyVictim: true,
		// A planned failover can also make the server with the full disk the primary.
		mayStop: func(t *trial) bool { return t.victim.isPrimary() },
		prepare: giveSmallDisk, enter: fillDisk,
		leave: func(t *trial) error { return t.victim.disk.Free() },
	},
	{
		name: tightDisk, needs: needsMounts, fits: canBeTight, data: oldData{valueBytes: tightValueBytes},
		prepare: giveTightDisks, enter: refreshDuringSync,
	},
	{
		name: otherSettings, fault: true,
		mayStop: func(t *trial) bool { return t.mode.isStrict() },
		prepare: func(t *trial) error { return t.first.server.configure(t.oddSetting().config) },
		enter:   useOddSetting, leave: spreadOddSetting,
	},
	{name: "clock-back", needs: needsClocks, enter: setClocksBack},
	{name: "clock-ahead", needs: needsClocks, enter: func(t *trial) error { return t.stepClocks(time.Hour) }},
	{name: "last-release", needs: needsRelease, anyVictim: true, prepare: downgrade},
	{name: movingOut, fits: canBeMoving, enter: beginMovingOut, leave: endDelays},
	{name: movingIn, fits: canBeMoving, enter: beginMovingIn, leave: endDelays},
}

const (
	// keyDelayMicros stretches the transfer or the load of the old data to about ten seconds.
	keyDelayMicros = 10_000_000 / oldKeys
	// containerBytes is a memory limit that fits the process, its data and a snapshot's buffers, but not the data twice.
	containerBytes = 116 << 20
	fsyncDelay     = 200 * time.Millisecond
	diskBytes      = 48 << 20
)

func switchOff(t *trial) error {
	t.victim.stop(syscall.SIGKILL)
	return t.isolate(t.victim)
}

func beginLongSync(t *trial) error {
	if _, err := t.first.server.ask("CONFIG", "SET", "rdb-key-save-delay", keyDelayMicros); err != nil {
		return err
	}
	return forceFullSync(t, "master_sync_in_progress")
}

func beginLongLoad(t *trial) error {
	_, err := t.victim.server.ask("CONFIG", "SET", "key-load-delay", keyDelayMicros,
		"loading-process-events-interval-bytes", 1024)
	if err != nil {
		return err
	}
	return forceFullSync(t, "loading", "async_loading")
}

func endDelays(t *trial) error { return t.setEverywhere("rdb-key-save-delay", 0, "key-load-delay", 0) }

// outrunVictim freezes and disconnects the victim replica, and overflows the backlog, so that the replica needs a full
// sync.
func outrunVictim(t *trial) error {
	t.victim.server.Freeze()
	defer t.victim.server.Thaw()
	return t.outrun(t.victim)
}

// outrun disconnects a frozen replica, and overflows the backlog.
func (t *trial) outrun(replica *machine) error {
	err := t.disconnect(replica)
	for n := 0; n < 8 && err == nil; n++ {
		err = t.write(command{"SET", tag + "scratch", value(n, backlogBytes)}, command{"DEL", tag + "scratch"})
	}
	return err
}

// forceFullSync forces the replica t.victim into a full sync, and waits until any of fields is 1 in its INFO.
func forceFullSync(t *trial, fields ...string) error {
	if err := outrunVictim(t); err != nil {
		return err
	}
	return t.await(patience, func() error {
		info, err := t.victim.server.info()
		for _, field := range fields {
			if info[field] == "1" {
				return nil
			}
		}
		return errors.Join(err, errors.New("the replica takes no full sync"))
	})
}

func (t *trial) disconnect(replica *machine) error {
	list, err := t.first.server.ask("CLIENT", "LIST", "TYPE", "replica")
	for field := range strings.FieldsSeq(list) {
		if strings.HasPrefix(field, fmt.Sprintf("addr=%v:", replica.IP)) {
			_, err = t.first.server.ask("CLIENT", "KILL", "ADDR", strings.TrimPrefix(field, "addr="))
		}
	}
	return err
}

// limitMemory sets maxmemory on all servers, so that the primary currently uses the given percentage of it.
func (t *trial) limitMemory(percent int) error {
	info, err := t.first.server.info()
	if err != nil {
		return err
	}
	used, err := strconv.Atoi(info["used_memory"])
	if err != nil {
		return err
	}
	return t.setEverywhere("maxmemory", used*100/percent, "maxmemory-policy", "volatile-lru")
}

func confine(t *trial) error {
	for _, m := range t.machines {
		release, err := m.server.Confine(containerBytes)
		if err != nil {
			return err
		}
		t.cleanups = append(t.cleanups, release)
	}
	return nil
}

func delayFsyncs(t *trial) error { return t.victim.server.DelayFsyncs(fsyncDelay) }

func restoreFsyncs(t *trial) error { return t.victim.server.DelayFsyncs(0) }

func giveSmallDisk(t *trial) error {
	// With the defaults of these directives, a full disk ends the process, as in Valkey.
	const survive = "replica-ignore-disk-write-errors yes\ncluster-config-save-behavior best-effort\n"
	return errors.Join(t.limitDisk(t.victim, diskBytes), t.victim.server.configure(survive))
}

func fillDisk(t *trial) error {
	if t.persistence == aofAlways {
		t.victim.server.allowGivingUp() // As in Valkey, it exits if it cannot log a write.
	}
	if err := t.victim.disk.Fill(); err != nil {
		return err
	}
	if t.compare && t.persistence == snapshots {
		// A primary refuses writes once a save has failed. The save timer would start that outage at a different step of
		// each fleet's trial. BGSAVE is refused if a save is already under way.
		_, _ = t.victim.server.ask("BGSAVE")
	}
	// An AOF can still grow until its last page is full, so fill that page.
	_, _ = t.first.server.pipeline(holdTime, command{"SET", tag + "scratch", value(0, 2*os.Getpagesize())})
	return nil
}

// oddSetting is configuration that only the first primary has, such as a module, together with a write of oddKey that
// needs it.
type oddSetting struct {
	config string
	use    []command
}

// oddKey is left out of all comparisons, since only the server with the oddSetting can store it.
const oddKey = tag + "odd"

var oddSettings = []oddSetting{
	{"loadmodule bf\n", []command{{"BF.ADD", oddKey, 1}}},
	{"databases 32\ncluster-databases 32\n", []command{{"SELECT", 20}, {"SET", oddKey, 1}}},
}

func (t *trial) oddSetting() oddSetting { return oddSettings[t.draw("setting", len(oddSettings))] }

func useOddSetting(t *trial) error {
	// The write may be refused, or never be acknowledged.
	replies, err := t.first.server.pipeline(holdTime, t.oddSetting().use...)
	t.say("%v: %v %v", t.oddSetting().use, replies, err)
	return nil
}

// spreadOddSetting gives the first primary's extra setting (see [oddSetting]) to one replica after another, restarting
// each, until the fleet recovers. That is what an operator would do.
func spreadOddSetting(t *trial) error {
	for _, m := range t.copies {
		if m == t.first || t.await(holdTime, t.whole) == nil || !t.first.isPrimary() {
			continue
		}
		m.server.End(syscall.SIGTERM)
		if err := errors.Join(m.server.configure(t.oddSetting().config), m.server.Start()); err != nil {
			return err
		}
	}
	return nil
}

// setClocksBack steps the clocks back an hour, and then requires a delayed full sync to complete. Nothing else in a
// healthy fleet waits for a timer, so nothing else would expose a timer on the wall clock.
func setClocksBack(t *trial) error {
	// rdb-key-save-delay makes the snapshot costly, because the server does not delay a cheap full sync.
	_, err := t.first.server.ask("CONFIG", "SET", "repl-diskless-sync-delay", 1, "rdb-key-save-delay", 1)
	if err != nil {
		return err
	}
	before, err := t.first.server.info()
	if err := errors.Join(err, t.stepClocks(-time.Hour), outrunVictim(t)); err != nil {
		return err
	}
	t.check(checkRecovery, t.await(patience, func() error {
		if info, err := t.first.server.info(); err != nil || info["sync_full"] == before["sync_full"] {
			return errors.Join(err, errors.New("the replica asks for no full sync"))
		}
		return t.whole()
	}))
	return nil
}

// stepClocks steps the wall clocks of all processes. The servers' steps are equal, because they have to agree on what
// has expired. Each sentinel's is different.
func (t *trial) stepClocks(step time.Duration) (err error) {
	for i, m := range t.machines {
		err = errors.Join(err, m.server.ShiftClock(step))
		if m.sentinel != nil {
			err = errors.Join(err, m.sentinel.ShiftClock(step*time.Duration(i+1)))
		}
	}
	return err
}

func downgrade(t *trial) (err error) {
	release := t.references[slices.IndexFunc(t.references, func(r reference) bool { return r.name == lastRelease })]
	for _, p := range t.victim.processes() {
		p.Command[0] = filepath.Join(release.bin, filepath.Base(p.Command[0]))
		err = errors.Join(err, p.omit(release.refused))
	}
	return err
}
