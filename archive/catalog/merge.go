package catalog

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"path"
	"slices"

	"valkey/archive/object"
)

const (
	// smallBytes is how much of the stream a segment may have to be merged. Larger ones are not worth their traffic.
	smallBytes = 1 << 20
	// bundleBytes is the most of the stream that is merged into one bundle, which is built in memory.
	bundleBytes = 8 << 20
)

// PastHours returns the hours of the stretch that may be merged. They precede the chain's last base, so release 0.8.0,
// which knows no bundles, can still restore the newest second and take over from this archiver.
func (s Stretch) PastHours() []string {
	c := s.Chain
	next := slices.IndexFunc(c.Bases, func(b *Base) bool { return b.Offset > s.Base.Offset })
	if next < 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.hours), func(hour string) bool {
		return hour < object.Hour(s.Base.Second) || hour >= object.Hour(c.Bases[next].Second)
	})
}

// Merger replaces the small segments of an hour with bundles.
type Merger struct {
	Checker
	// Writer is the archiver's id.
	Writer uint64
	// Settle waits between storing bundles and deleting their segments. A listing of a folder that saw neither would
	// show a hole.
	Settle func()
}

// Merge merges an hour, and returns the number of objects that it has deleted. It deletes a segment only after it has
// read back the bundle that covers it. An interrupted merge is completed by the next.
func (m Merger) Merge(ctx context.Context, c *Chain, hour string) (deleted int, err error) {
	usable, needless, err := c.listHour(ctx, hour)
	runs := runsOf(usable)
	if err != nil || len(runs)+len(needless) == 0 {
		return 0, err
	}
	listed, err := c.catalog.List(ctx, path.Join(c.Name, object.LogFolder, hour))
	if err != nil {
		return 0, err
	}
	sizes := map[string]int64{}
	for _, e := range listed {
		sizes[e.Name] = e.Bytes
	}
	var refusal error
	for _, run := range runs {
		err := m.bundle(ctx, c, run, sizes)
		if _, isFaulty := errors.AsType[*ObjectError](err); err != nil && !isFaulty { // ReadBack reports a faulty one.
			refusal = err
			break // The place may be full, so what is stored twice by now must still be deleted.
		}
	}
	m.Settle()
	deleted, err = m.deleteNeedless(ctx, c, hour)
	return deleted, cmp.Or(refusal, err)
}

// runsOf returns the runs of objects that should each become one bundle.
func runsOf(usable []object.Segment) (runs [][]object.Segment) {
	isSmall := func(s object.Segment) bool { return s.End-s.Start <= smallBytes }
	for len(usable) > 0 {
		n, whole := 1, usable[0]
		for ; n < len(usable) && isSmall(usable[0]) && isSmall(usable[n]); n++ {
			var ok bool
			if whole, ok = whole.Join(usable[n]); !ok || whole.End-whole.Start > bundleBytes {
				break
			}
		}
		if n > 1 {
			runs = append(runs, usable[:n])
		}
		usable = usable[n:]
	}
	return runs
}

// bundle stores a run as one object. sizes has those of the hour's files, since nothing else may show that the download
// of an encrypted segment was cut off.
func (m Merger) bundle(ctx context.Context, c *Chain, run []object.Segment, sizes map[string]int64) error {
	var bundle, member bytes.Buffer
	whole := run[0]
	for i, s := range run {
		if i > 0 {
			whole, _ = whole.Join(s) // They are a run.
		}
		isLoose := !s.IsBundle()
		if err := c.readMembers(ctx, s, func(s object.Segment, stored io.Reader) error {
			member.Reset()
			if err := m.checkSegment(s.Name(c.Name), io.TeeReader(m.paced(stored), &member)); err != nil {
				return err
			}
			if isLoose && int64(member.Len()) != sizes[path.Base(s.Name(c.Name))] {
				return errors.New("its download has another size than the listing")
			}
			return object.AddMember(&bundle, s, object.Section(member.Bytes()))
		}); err != nil {
			return err
		}
	}
	sum := object.NewChecksum()
	sum.Write(bundle.Bytes())
	whole.Writer, whole.Checksum = m.Writer, sum.Sum32()
	return c.catalog.Put(ctx, whole.Name(c.Name), object.Section(bundle.Bytes()))
}

func (m Merger) deleteNeedless(ctx context.Context, c *Chain, hour string) (deleted int, err error) {
	usable, needless, err := c.listHour(ctx, hour)
	if err != nil {
		return 0, err
	}
	for _, bundle := range usable {
		var names []string
		for _, s := range needless {
			if bundle.Covers(s) {
				names = append(names, s.Name(c.Name))
			}
		}
		if len(names) == 0 {
			continue
		}
		if err := m.readSegment(ctx, c, bundle); err != nil { // Readers then fall back on the segments.
			return deleted, err
		}
		if err := c.catalog.Delete(ctx, names); err != nil {
			return deleted, err
		}
		deleted += len(names)
	}
	return deleted, nil
}
