package main

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"

	"valkey/internal/slot"
	"valkey/testenv/ha"
)

// harm is the kind of damage that an event does to the servers. It determines what the trial promises (promises.go).
type harm int

const (
	harmless harm = iota
	killsPrimary
	restartsPrimary
	isolatesPrimary
	killsAll
	// rollsBack reverts a shard's data to a time when it still owned the slot that it has since given away.
	rollsBack
	// operated is a random sequence of an operator's actions, which may do any kind of harm. Such an event repairs and
	// checks the fleet itself.
	operated
	// foretold kills the primary or a machine after a [breakage], checks whether the outcome was predicted, and
	// repairs nothing.
	foretold
	// mistaken is one wrong action of an operator, which may cost served data but no file's last copy of a write. Such an
	// event repairs and checks the fleet itself.
	mistaken
)

// checksItself reports whether the event replaces the trial's usual repair and checks.
func (h harm) checksItself() bool { return h == operated || h == foretold || h == mistaken }

// event is what happens once in a trial. It leaves its damage for the trial to repair.
type event struct {
	name  string
	harm  harm
	needs need
	// fits reports whether the event can occur in a crossing. If fits is nil, it can occur in all.
	fits func(crossing) bool
	// worksWithoutMachine says that the event's request must succeed even while a replica's machine is down.
	worksWithoutMachine bool
	// install runs before the first start, and prepare while the fleet is still healthy; both are optional. happen carries
	// out the event.
	install, prepare, happen func(*trial) error
}

const (
	crash          = "crash"
	backup         = "backup"
	restoration    = "restore"
	slotMove       = "slot-move"
	damagedRestart = "damaged-restart"
	editedRestart  = "edited-restart"
)

var events = []*event{
	{name: crash, harm: killsPrimary, happen: killPrimary},
	{name: "quick-restart", harm: restartsPrimary, happen: restartPrimary},
	{name: editedRestart, harm: restartsPrimary, fits: canBeEdited, install: addLeaver, happen: restartEdited},
	{name: "partition", harm: isolatesPrimary, happen: isolatePrimary},
	{name: "crash-twice", harm: killsPrimary, fits: crossing.isSteady, happen: crashTwice},
	{name: "stall-twice", harm: isolatesPrimary, fits: crossing.isSteady, happen: stallTwice},
	{name: "failover", happen: failOver},
	{name: "pause", happen: pauseWrites},
	{
		name: "late-replica", harm: killsPrimary, prepare: requireReplica, happen: crashWithLateReplica,
		fits: func(c crossing) bool { return c.mode == async && c.isSteady() },
	},
	{name: "restart-all", harm: killsAll, happen: restartAll},
	{
		name: damagedRestart, harm: killsAll, happen: restartDamaged,
		fits: func(c crossing) bool { return c.mode.isStrict() && c.persistence == aofAlways },
	},
	{
		name: primaryPowerCut, harm: killsPrimary, needs: needsPowerCuts, fits: canLosePower,
		install: installPowerCuts, happen: cutPrimaryPower,
	},
	{
		name: fleetPowerCut, harm: killsAll, needs: needsPowerCuts, fits: canLosePower,
		install: installPowerCuts, happen: cutFleetPower,
	},
	{name: backup, fits: hasSentinels, worksWithoutMachine: true, happen: backUp},
	{name: restoration, fits: hasSentinels, worksWithoutMachine: true, prepare: prepareRestore, happen: restore},
	{name: "config-set", fits: hasSentinels, worksWithoutMachine: true, happen: changeSetting},
	{name: "rotate-password", fits: hasSentinels, happen: rotatePassword},
	{name: "rolling", fits: hasSentinels, happen: roll},
	{
		name: slotMove, worksWithoutMachine: true, happen: moveSlot,
		fits: func(c crossing) bool { return c.mode == cluster || c.shardsAtRest() },
	},
	{name: copyNearby, fits: canBeCopied, happen: startCopyNearby},
	{name: adoption, fits: crossing.shardsAtRest, happen: adopt},
	{name: shardRemoval, fits: crossing.shardsAtRest, happen: removeShard},
	{name: "new-machine", harm: restartsPrimary, fits: canMoveFreely, happen: replaceMachine},
	{name: "old-folders", harm: rollsBack, fits: canMoveFreely, happen: restoreOldFolders},
	{name: "stale-successor", harm: rollsBack, fits: canMoveFreely, happen: forceStaleReplica},
	{
		name: "operator", harm: operated, needs: needsPowerCuts, fits: canBeOperated,
		install: installOperated, prepare: prepareOperated, happen: operate,
	},
	{name: "breakage", harm: foretold, fits: canBeBroken, install: installBreakable, happen: breakAndCompare},
	mistake(wrongFlush, canGoBack, (*operator).undoWrongFlush),
	mistake(wrongTime, canGoBackInTime, (*operator).undoToWrongTime),
	mistake(wrongFile, canRestoreFiles, (*operator).restoreWrongFile),
	mistake(liveSwitch, nil, (*operator).switchLive),
	mistake(editedSwitch, nil, (*operator).switchByEdit),
	mistake(abandonedTask, canRestoreFiles, (*operator).abandonTask),
	mistake(abandonedRunbook, canRestoreByHand, (*operator).abandonRunbook),
}

// canBeOperated reports whether trial c can have the event "operator", a sequence of an operator's actions. Eviction
// rules that out, as its cache is too large for the disks. So does any starting state but healthy, as the actions
// create their own faults.
func canBeOperated(c crossing) bool {
	return c.mode == strict && c.persistence != noFiles && c.state.name == healthy && !c.feature.evicts
}

// isSteady reports whether the event finds a whole fleet, whose roles and slots do not change by themselves.
func (c crossing) isSteady() bool { return !c.state.fault && !c.state.isMove() }

func hasSentinels(c crossing) bool { return c.mode != cluster }

func killPrimary(t *trial) error {
	t.first.server.Kill()
	return nil
}

func restartPrimary(t *trial) error {
	t.first.server.Kill()
	return t.first.server.Start()
}

func isolatePrimary(t *trial) error { return t.isolate(t.first) }

func restartAll(t *trial) error { return startAll(killAll(t)) }

// killAll kills all running processes, and returns them. It freezes them all first, so that none reacts to another's
// death.
func killAll(t *trial) (killed []*process) {
	for _, p := range t.processes() {
		if p.Running() {
			p.Freeze()
			killed = append(killed, p)
		}
	}
	for _, p := range killed {
		p.Kill()
	}
	return killed
}

// restartDamaged restarts everything, with one wrong bit in the primary's files. That server may refuse to start.
func restartDamaged(t *trial) error {
	killed := killAll(t)
	server := t.first.server
	files, err := filepath.Glob(filepath.Join(server.Dir, logFolder, "*"))
	if err != nil {
		return err
	}
	for _, file := range files {
		found, err := flipBit(file, value(t.draw("damage", oldKeys), valueBytesMin))
		if err != nil {
			return err
		}
		if found {
			server.damaged = true
			server.allowGivingUp()
			return startAll(killed)
		}
	}
	return errors.New("no file of the primary has the value that was to be damaged")
}

// flipBit flips one bit of a file in place, at the first occurrence of text.
func flipBit(path, text string) (found bool, err error) {
	data, err := os.ReadFile(path)
	// Search only for a prefix, because compression may have split a longer string.
	at := bytes.Index(data, []byte(text[:len(text)/8]))
	if err != nil || at < 0 {
		return false, err
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return false, err
	}
	defer file.Close()
	_, err = file.WriteAt([]byte{data[at] ^ 1}, int64(at))
	return true, err
}

func failOver(t *trial) error {
	limit := holdTime
	if t.mustSucceed() {
		limit = patience
	}
	err := t.await(limit, t.topology.requestFailover)
	if err == nil {
		err = t.await(limit, func() error {
			primary, err := t.topology.locate()
			if err != nil || primary == t.first || t.mode == strictCluster && t.first.isPrimary() {
				return errors.Join(err, errors.New("the primary has not changed"))
			}
			return nil
		})
	}
	t.judgeRequest(err, nil)
	return nil
}

func moveSlot(t *trial) error {
	if err := t.giveTargetsRoom(); err != nil {
		return err
	}
	if f, isStrict := t.topology.(*shardedFleet); isStrict {
		t.judgeRequest(f.move(f.home, f.away), nil)
		return nil
	}
	shards := t.topology.(*shardedCluster)
	from, to := shards.layout.Of(tag)
	ctx, cancel := context.WithTimeout(t.ctx, patience)
	defer cancel()
	err := ha.MoveSlots(ctx, from, to, slot.Of([]byte(tag)))
	if err == nil {
		t.copies = shards.members(to)
	}
	t.judgeRequest(err, nil)
	return nil
}
