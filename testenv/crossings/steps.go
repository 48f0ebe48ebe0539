package main

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// step is an action that the manual or CKQUORUM advises in some situation, a failure that causes such a situation, or a
// mistake. It returns an error only if the trial cannot carry it out; a refusal by the fleet is not an error.
type step struct {
	name string
	// inService and inOutage are the step's weights in the random draw, while clients can write and while they cannot.
	inService, inOutage int
	// always says that takeSteps never omits this kind of step from a trial.
	always bool
	take   func(*operator) error
}

var steps = []step{
	{"power-cut", 6, 1, true, (*operator).cutPower},
	{"start", 1, 2, true, (*operator).startAny},
	{"advice", 1, 3, true, (*operator).followAdvice},
	{"lower", 1, 8, false, (*operator).lower},
	{"raise", 1, 1, false, (*operator).raise},
	{"force", 1, 4, false, (*operator).forceAny},
	{"reset", 1, 1, false, (*operator).reset},
	{"restore", 3, 0, false, (*operator).restoreBackup},
	{"edit", 3, 3, false, (*operator).edit},
	{"truncate", 1, 1, false, (*operator).truncate},
	{"new-disk", 3, 3, false, (*operator).replaceDisk},
	{"cramp", 3, 0, false, (*operator).cramp},
	{"maintenance", 4, 0, false, (*operator).stopServer},
	{"restart", 6, 2, false, (*operator).restartServer},
	{"stop-all", 2, 1, false, (*operator).stopAll},
	{"switch", 4, 1, false, (*operator).switchAny},
	{"interrupt", 2, 0, false, (*operator).interruptTask},
}

// shuffled returns the machines in a random order.
func (o *operator) shuffled() (all []*machine) {
	for _, i := range o.random.Perm(len(o.machines)) {
		all = append(all, o.machines[i])
	}
	return all
}

// pick returns a random machine that fits, or any machine if none does.
func (o *operator) pick(fits func(*machine) bool) *machine {
	all := o.shuffled()
	return all[max(0, slices.IndexFunc(all, fits))]
}

func serverRuns(m *machine) bool   { return m.server.Running() }
func sentinelRuns(m *machine) bool { return m.sentinel.Running() }

// label names a machine, and says if its server is a primary.
func label(m *machine) string {
	if m.server.Running() && m.isPrimary() {
		return m.Name + " (primary)"
	}
	return m.Name
}

// cutPower cuts the power of one, two or all machines at the same moment. They stay off.
func (o *operator) cutPower() error {
	victims := o.shuffled()[:[]int{1, 2, 2, 3}[o.random.IntN(4)]]
	var labels []string
	for _, m := range victims {
		labels = append(labels, label(m))
	}
	o.note("power-cut %s", strings.Join(labels, ", "))
	return cutPowerOf(victims)
}

func (o *operator) start(m *machine) error {
	o.note("start %s", m.Name)
	return startAll(m.processes())
}

func (o *operator) startAny() error {
	return o.start(o.pick(func(m *machine) bool { return !serverRuns(m) || !sentinelRuns(m) }))
}

// checkQuorum returns a running sentinel's reply to CKQUORUM, and whether it is OK.
func (o *operator) checkQuorum() (text string, ok bool) {
	i := max(0, slices.IndexFunc(o.machines, sentinelRuns))
	text, err := o.machines[i].sentinel.ask("SENTINEL", "CKQUORUM", ha.Name)
	if err != nil {
		return err.Error(), false
	}
	return text, true
}

// namedIn returns a machine whose server's address appears in text, or nil.
func (o *operator) namedIn(text string) *machine {
	named := func(m *machine) bool { return strings.Contains(text, m.server.node.Addr) }
	if m := o.pick(named); named(m) {
		return m
	}
	return nil
}

// followAdvice carries out one of the remedies that CKQUORUM's reply mentions.
func (o *operator) followAdvice() error {
	advice, _ := o.checkQuorum()
	o.say("CKQUORUM says: %s", advice)
	start := o.startAny
	if m := o.namedIn(advice); m != nil {
		start = func() error { return o.start(m) }
	}
	remedies := map[string]func() error{
		"start ": start, "SENTINEL RESET": o.reset, "set it to 0": o.lower, "lower min-sync-replicas": o.lower,
		"min-sync-replicas set": o.raise, "FORCE": func() error { o.forceAsAdvised(advice); return nil },
	}
	words := slices.DeleteFunc(slices.Sorted(maps.Keys(remedies)), func(w string) bool {
		return !strings.Contains(advice, w)
	})
	if len(words) == 0 {
		return nil
	}
	o.note("as advised")
	return remedies[words[o.random.IntN(len(words))]]()
}

// setMinSync sets min-sync-replicas to n on all running servers, in the order that docs/reference/durability.md
// prescribes.
func (o *operator) setMinSync(n int, rewrite bool) {
	o.note("min-sync-replicas %d%s", n, map[bool]string{true: " and REWRITE"}[rewrite])
	commands := []command{{"CONFIG", "SET", "min-sync-replicas", n}}
	if rewrite {
		commands = append(commands, command{"CONFIG", "REWRITE"})
	}
	for _, primary := range []bool{n == 0, n != 0} {
		for _, m := range o.machines {
			if serverRuns(m) && m.isPrimary() == primary {
				_, err := m.server.pipeline(askMax, commands...)
				o.say("%s: %v", m.Name, err)
			}
		}
	}
}

func (o *operator) lower() error {
	o.voided = true
	o.setMinSync(0, !o.chance(4))
	return nil
}

func (o *operator) raise() error {
	o.setMinSync(1, !o.chance(4))
	return nil
}

// force sends FAILOVER FORCE to a sentinel, with TO if to is not nil.
func (o *operator) force(to *machine) {
	words, text := command{"SENTINEL", "FAILOVER", ha.Name, "FORCE"}, "FORCE"
	if to != nil {
		words, text = append(words, "TO", to.IP.String(), serverPort), "FORCE TO "+to.Name
	}
	_, err := o.pick(sentinelRuns).sentinel.ask(words...)
	if err != nil {
		o.say("%v", err)
		text += " (refused)"
	}
	o.voided = o.voided || traffic.ErrorCode(err) == ""
	o.note("%s", text)
}

func (o *operator) forceAny() error {
	if o.chance(4) {
		o.force(o.pick(serverRuns))
	} else {
		o.force(nil)
	}
	return nil
}

func (o *operator) forceAsAdvised(advice string) {
	if strings.Contains(advice, "FORCE TO") && o.chance(2) {
		o.force(o.namedIn(advice))
	} else {
		o.force(nil)
	}
}

func (o *operator) reset() error {
	o.note("RESET")
	for _, m := range o.machines {
		_, _ = m.sentinel.ask("SENTINEL", "RESET", ha.Name) // The sentinel may be down.
		pause(o.ctx, loadTime)
	}
	return nil
}

func (o *operator) restoreBackup() error {
	o.voided = true
	replaced := filepath.Join(replacedFolder, fmt.Sprint(len(o.taken), ".rdb"))
	if err := o.task("restore", backupFile, "--yes", "--save-to", replaced); err != nil {
		o.note("restore (failed)")
	} else {
		o.note("restore")
	}
	return nil
}

// onFiles calls change to modify a server's files. A running server is shut down cleanly first, and restarted
// afterwards.
func (o *operator) onFiles(m *machine, change func() error) error {
	ran := serverRuns(m)
	m.server.End(syscall.SIGTERM)
	if err := change(); err != nil || !ran {
		return err
	}
	return m.server.Start()
}

// onLog applies change to the content of a random server's newest AOF file. Writes that the change removes no longer
// count as held by that disk, so the audit does not require them.
func (o *operator) onLog(verb string, change func(content []byte) []byte) error {
	if o.persistence == snapshots {
		return o.restartServer()
	}
	m := o.shuffled()[0]
	o.note("%s the AOF of %s", verb, label(m))
	return o.onFiles(m, func() error {
		path := newestLog(m)
		if path == "" {
			return nil
		}
		before, err := o.onDisk(m)
		content, readErr := os.ReadFile(path)
		if err := errors.Join(err, readErr); err != nil {
			return err
		}
		if err := overwrite(path, change(content)); err != nil {
			return err
		}
		after, err := o.onDisk(m)
		maps.DeleteFunc(m.held, func(n int64, _ bool) bool { return before[n] && !after[n] })
		return err
	})
}

// overwrite changes a file in place, which needs no free space on its disk.
func overwrite(path string, content []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Truncate(int64(len(content))), file.Close())
}

// newestLog is the last incr file in a server's manifest, or empty if it lists no such file.
func newestLog(m *machine) (path string) {
	folder := filepath.Join(m.disk.Dir, logFolder)
	manifest, _ := os.ReadFile(filepath.Join(folder, "appendonly.aof.manifest")) // A new disk has none.
	for word := range strings.FieldsSeq(string(manifest)) {
		if strings.HasSuffix(word, ".incr.aof") {
			path = filepath.Join(folder, word)
		}
	}
	return path
}

func (o *operator) edit() error {
	return o.onLog("edit", func(content []byte) []byte {
		return bytes.Replace(content, []byte(banner), bytes.ToUpper([]byte(banner)), 1)
	})
}

// truncate cuts up to a few seconds of writes off the end of an AOF.
func (o *operator) truncate() error {
	const cutMax = 32 << 10
	o.voided = true
	return o.onLog("truncate", func(content []byte) []byte {
		return content[:len(content)-o.random.IntN(1+min(len(content), cutMax))]
	})
}

func (o *operator) replaceDisk() error {
	m := o.shuffled()[0]
	o.voided = true
	o.note("new disk for %s", label(m))
	clear(m.held)
	return o.onFiles(m, func() error { return errors.Join(m.disk.Unmount(), m.disk.Format(diskBytes)) })
}

// cramp fills one disk or all, leaving too little space for a second copy of the data but enough for the clients'
// writes. A server may exit if its disk fills up nevertheless.
func (o *operator) cramp() (err error) {
	for _, m := range o.shuffled()[:[]int{1, fleetSize}[o.random.IntN(2)]] {
		o.note("cramp the disk of %s", label(m))
		m.server.allowGivingUp()
		err = errors.Join(err, m.disk.Cramp(bulkKeys*bulkBytes*3/4))
	}
	return err
}

func (o *operator) stopServer() error {
	m := o.pick(serverRuns)
	o.note("stop the server of %s", label(m))
	m.server.End(syscall.SIGTERM)
	return nil
}

func (o *operator) restartServer() error {
	m := o.pick(serverRuns)
	o.note("restart the server of %s", label(m))
	return o.onFiles(m, o.survey)
}

// stopAll shuts everything down cleanly, and then starts either all machines or all but one.
func (o *operator) stopAll() (err error) {
	o.note("stop all")
	for _, m := range o.shuffled() {
		m.stop(syscall.SIGTERM)
	}
	for _, m := range o.shuffled()[o.random.IntN(2):] {
		err = errors.Join(err, o.start(m))
	}
	return err
}
