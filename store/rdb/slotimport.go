package rdb

import "valkey/internal/slot"

// SlotImport describes an incoming atomic slot migration that was still in progress when the file was written. The file
// holds the keys imported so far.
type SlotImport struct {
	// Name is the migration job's name, slotJobNameBytes long.
	Name   string
	Ranges []slot.Range
}

const slotJobNameBytes = 40

// SlotImport records a slot import that is in progress. The draft's version must be V80.
func (d *Draft) SlotImport(job SlotImport) {
	d.op(opSlotImport)
	d.text([]byte(job.Name))
	d.len(len(job.Ranges))
	for _, r := range job.Ranges {
		d.len(r.First)
		d.len(r.Last)
	}
}

func (r *Reader) slotImport() error {
	in := &r.in
	name, err := in.text()
	if err != nil {
		return err
	}
	if len(name) != slotJobNameBytes {
		// Matched by Valkey's tests: the whole text.
		return in.corrupt("Invalid slot import job name length: %d", len(name))
	}
	job := SlotImport{Name: string(name)}
	ranges, err := in.count()
	for ; ranges > 0 && err == nil; ranges-- {
		var first, last uint64
		if first, err = in.count(); err == nil {
			last, err = in.count()
		}
		if err == nil && (first > last || last >= slot.Count) {
			return in.corrupt("Invalid slot import range: %d-%d", first, last)
		}
		job.Ranges = append(job.Ranges, slot.Range{First: int(first), Last: int(last)})
	}
	if err == nil && r.o.Importing != nil {
		r.o.Importing(job)
	}
	return err
}
