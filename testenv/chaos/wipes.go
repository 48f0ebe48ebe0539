package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"valkey/testenv/history"
)

// wiping lists the faults that may destroy both copies of a write.
var wiping = []string{"power-cut-both", "lone-is-lost"}

// wipe is one such fault. What it has destroyed is decided by the clients' clocks and the bytes on the disks, and by
// nothing that a server or a sentinel says.
type wipe struct {
	// Period is when a write must have been under way to be at risk.
	history.Period
	// kept has the tracked numbers that were still in an append-only file afterwards.
	kept map[int64]bool
}

func (w wipe) threatens(s history.Span) bool { return s.Call <= w.Until && w.From <= s.Return }

// trackedWrite matches a tracked write in an append-only file.
var trackedWrite = regexp.MustCompile(`\r\n(?:` + journalKey + `|` + listKey + `)\r\n\$\d+\r\n(\d+)\r\n`)

// newWipe reads the data folders that are left. No server may be running on them.
func newWipe(atRisk history.Period, folders ...string) (wipe, error) {
	w := wipe{atRisk, map[int64]bool{}}
	for _, folder := range folders {
		files, _ := filepath.Glob(filepath.Join(folder, "appendonlydir", "*.aof")) // The pattern is well formed.
		for _, file := range files {
			data, err := os.ReadFile(file)
			if err != nil {
				return w, err
			}
			for _, match := range trackedWrite.FindAllSubmatch(data, -1) {
				number, err := strconv.ParseInt(string(match[1]), 10, 64)
				if err != nil {
					return w, err
				}
				w.kept[number] = true
			}
		}
	}
	return w, nil
}

type wipes []wipe

// excuse returns j with an unknown outcome for the destroyed writes, and without the lookups of those. It also counts
// the destroyed writes that were acknowledged.
func (all wipes) excuse(j history.Journal) (_ history.Journal, acknowledged int) {
	destroyed := map[int64]bool{}
	j.Writes = slices.Clone(j.Writes)
	for i, write := range j.Writes {
		if !slices.ContainsFunc(all, func(w wipe) bool { return w.threatens(write.Span) && !w.kept[write.Number] }) {
			continue
		}
		destroyed[write.Number] = true
		if write.Outcome == history.Acknowledged {
			j.Writes[i].Outcome = history.Unknown
			acknowledged++
		}
	}
	j.Lookups = slices.DeleteFunc(slices.Clone(j.Lookups), func(l history.Lookup) bool { return destroyed[l.Number] })
	return j, acknowledged
}

// spare returns the operations without the objects that had a write at risk, and counts those objects.
func (all wipes) spare(operations []history.Operation) (_ []history.Operation, objects int) {
	atRisk := map[string]bool{}
	for _, o := range operations {
		threatened := slices.ContainsFunc(all, func(w wipe) bool { return w.threatens(o.Span) })
		if threatened && o.Action.Writes() && o.Outcome != history.Refused {
			atRisk[o.Object] = true
		}
	}
	isAtRisk := func(o history.Operation) bool { return atRisk[o.Object] }
	return slices.DeleteFunc(slices.Clone(operations), isAtRisk), len(atRisk)
}
