package slotjob

import (
	"cmp"
	"strconv"
	"strings"

	"valkey/internal/integer"
	"valkey/internal/slot"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/topology"
)

// nameBytes is the length of the names of jobs and nodes.
const nameBytes = 40

// words are the arguments of a command that are still to be read.
type words [][]byte

func (w *words) next() (word string) {
	word, *w = string((*w)[0]), (*w)[1:]
	return word
}

// take reads a keyword if it comes next. Valkey's valkey-cli sends SLOTSRANGE with a NUL at its end.
func (w *words) take(keyword string) bool {
	if len(*w) == 0 || !strings.EqualFold(strings.TrimSuffix(string((*w)[0]), "\x00"), keyword) {
		return false
	}
	w.next()
	return true
}

// value reads an option's value into *into. It fails if the option is repeated, or if isName is set and the value is
// not nameBytes long.
func (w *words) value(into *string, isName bool) error {
	if *into != "" || len(*w) == 0 || isName && len((*w)[0]) != nameBytes {
		return errSyntax
	}
	*into = w.next()
	return nil
}

func (w *words) slot() (int, error) {
	n, ok := integer.Parse([]byte(w.next()))
	if !ok || n < 0 || n >= slot.Count {
		return 0, errSlot
	}
	return int(n), nil
}

// ranges reads pairs of slots up to the first word that is no number.
func (w *words) ranges() (ranges []slot.Range, err error) {
	var seen slot.Set
	for len(*w) > 0 {
		if _, isNumber := integer.Parse((*w)[0]); !isNumber {
			break
		}
		var r slot.Range
		if r.First, err = w.slot(); err != nil {
			return nil, err
		}
		if len(*w) == 0 {
			return nil, errNoEndSlot
		}
		if r.Last, err = w.slot(); err != nil {
			return nil, err
		}
		if r.First > r.Last {
			return nil, errBackwardRange(r)
		}
		for n := r.First; n <= r.Last; n++ {
			if seen.Has(n) {
				return nil, errRangesOverlap(r, ranges)
			}
			seen.Add(n)
		}
		ranges = append(ranges, r)
	}
	if len(ranges) == 0 {
		return nil, errNoRanges
	}
	return ranges, nil
}

// commonOwner is like ownerOf, but returns an error that says why there is no single owner.
func commonOwner(v *topology.View, ranges []slot.Range) (owner *topology.Node, err error) {
	for n := range slot.SetOf(ranges...).All() {
		switch {
		case v.Owner(n) == nil:
			return nil, errUnserved(n)
		case owner != nil && v.Owner(n) != owner:
			return nil, errSeveralShards
		}
		owner = v.Owner(n)
	}
	return owner, nil
}

// mayBegin returns an error if this node is not a primary, or is migrating slots key by key.
func (now *Now) mayBegin() error {
	switch v := now.View; {
	case now.Shard != nil:
		return mayBeginInShard(now.Shard)
	case v.Myself.Replica:
		return errOnReplica
	case len(v.Importing) > 0:
		return errManualImport
	case len(v.Migrating) > 0:
		return errManualExport
	}
	return nil
}

// parseExports reads `SLOTSRANGE first last ... NODE id`, once or more.
func (js *Jobs) parseExports(w words) (jobs []*Job, err error) {
	var asked slot.Set
	for len(w) > 0 {
		if !w.take("slotsrange") {
			return nil, errSyntax
		}
		j := new(Job)
		if j.Ranges, err = w.ranges(); err != nil {
			return nil, err
		}
		if err := js.checkExport(j.Ranges, &asked); err != nil {
			return nil, err
		}
		if !w.take("node") || len(w) == 0 {
			return nil, errSyntax
		}
		j.Target = w.next()
		switch target := js.now.View.Node(j.Target); {
		case len(j.Target) != nameBytes:
			return nil, errNodeName("Invalid", j.Target)
		case target == nil:
			return nil, errNodeName("Unknown", j.Target)
		case target == js.now.View.Myself:
			return nil, errTargetIsMyself
		}
		if js.now.Shard != nil {
			if err := js.offer(j); err != nil {
				return nil, err
			}
		}
		if w.take("auth") {
			if len(w) < 2 {
				return nil, errSyntax
			}
			j.User = cmp.Or(w.next(), "default")
			j.Password = w.next()
		}
		jobs = append(jobs, j)
	}
	return jobs, nil
}

// checkExport checks that this node owns ranges and is not exporting them yet. It then adds them to asked, the slots
// that the same command has named so far, which they must not overlap.
func (js *Jobs) checkExport(ranges []slot.Range, asked *slot.Set) error {
	if owner, err := commonOwner(js.now.View, ranges); err != nil {
		return err
	} else if owner != js.now.View.Myself {
		return errNotMine
	}
	slots := slot.SetOf(ranges...)
	for n := range slots.All() {
		if js.moving(true, n) != nil {
			return errExporting(n)
		}
	}
	if slots.Meets(asked) {
		return errJobsOverlap
	}
	asked.Join(slots)
	return nil
}

// parseImport reads `SOURCE id`, `NAME name` and `SLOTSRANGE first last ...`, in any order. SOURCE may be missing.
// The source of a strict cluster adds `OFFER record`.
func parseImport(w words) (j *Job, err error) {
	j = new(Job)
	for len(w) > 0 && err == nil {
		switch {
		case w.take("source"):
			err = w.value(&j.Source, true)
		case w.take("name"):
			err = w.value(&j.Name, true)
		case j.Ranges == nil && w.take("slotsrange"):
			j.Ranges, err = w.ranges()
		case j.record.Shard == "" && len(w) > 1 && w.take("offer"):
			if j.record, err = slotmap.Parse(w.next()); err != nil {
				err = errorf("The offer cannot be read: %v", err)
			}
		default:
			err = errSyntax
		}
	}
	if err == nil && (j.Name == "" || j.Ranges == nil) {
		err = errSyntax
	}
	return j, err
}

// finish holds the arguments of CLUSTER SYNCSLOTS FINISH.
type finish struct {
	name, message string
	state         State
}

// parseFinish reads `STATE success|failed`, `NAME name` and, optionally, `MESSAGE text`, in any order.
func parseFinish(w words) (f finish, err error) {
	var state string
	for len(w) > 0 && err == nil {
		switch {
		case w.take("state"):
			err = w.value(&state, false)
		case w.take("name"):
			err = w.value(&f.name, true)
		case w.take("message"):
			err = w.value(&f.message, false)
		default:
			err = errSyntax
		}
	}
	if f.state = State(strings.ToLower(state)); f.name == "" || f.state != Success && f.state != Failed {
		err = errSyntax
	}
	return f, err
}

// Command returns the CLUSTER SYNCSLOTS command that sends w.
func (w Word) Command() []string { return []string{"CLUSTER", "SYNCSLOTS", string(w)} }

// Announcement returns the ESTABLISH command that starts the job on its target and the target's replicas. Once an
// import has ended, it returns the FINISH command that tells the replicas the outcome.
func (j *Job) Announcement() []string {
	if j.Ended() {
		argv := append(Word("FINISH").Command(), "STATE", string(j.State), "NAME", j.Name)
		if j.Message != "" {
			argv = append(argv, "MESSAGE", j.Message)
		}
		return argv
	}
	argv := append(Word("ESTABLISH").Command(), "SOURCE", j.Source, "NAME", j.Name, "SLOTSRANGE")
	for _, r := range j.Ranges {
		argv = append(argv, strconv.Itoa(r.First), strconv.Itoa(r.Last))
	}
	return argv
}
