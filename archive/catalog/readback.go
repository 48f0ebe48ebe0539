package catalog

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"math"

	"valkey/archive/object"
)

// Checker reads objects back without their key, and holds none in memory.
type Checker struct {
	// Pace is called for each object with 0, and then with the size of each part that was read. It may wait.
	Pace func(bytes int)
	// Checksum returns that of an object, if its writer remembers it. An encrypted segment has no other.
	Checksum func(name string) (sum uint32, isKnown bool)
}

// Proof is what a Checker has found in a stretch.
type Proof struct {
	// Faults are of the types *ObjectError and *GapError. No segment behind a faulty one is read.
	Faults         []error
	Objects, Bytes int64
}

// ReadBack reads the objects that a restore of the stretch's seconds would take.
func (k Checker) ReadBack(ctx context.Context, s Stretch) (proof Proof, err error) {
	c, pace := s.Chain, k.Pace
	k.Pace = func(bytes int) {
		proof.Bytes += int64(bytes)
		if bytes == 0 {
			proof.Objects++
		}
		pace(bytes)
	}
	note := func(err error) error {
		_, isObject := errors.AsType[*ObjectError](err)
		if _, isGap := errors.AsType[*GapError](err); !isObject && !isGap {
			return err
		}
		proof.Faults = append(proof.Faults, err)
		return nil
	}
	for _, read := range []func() error{
		func() error { return k.readBase(ctx, c, s.Base) },
		func() error { return k.readUsers(ctx, s) },
		func() error { return k.readSegments(ctx, s) },
	} {
		if err := note(read()); err != nil {
			return proof, err
		}
	}
	return proof, nil
}

func (k Checker) readBase(ctx context.Context, c *Chain, b *Base) error {
	if err := c.Describe(ctx, b); err != nil {
		return err
	}
	return c.ReadDump(ctx, b, func(stored io.Reader) error {
		_, err := io.Copy(io.Discard, k.paced(stored))
		return err
	})
}

// readUsers reads the users of the stretch's seconds, the newest first.
func (k Checker) readUsers(ctx context.Context, s Stretch) error {
	c, last := s.Chain, int64(math.MaxInt64)
	for _, b := range c.Bases {
		if b.Offset > s.Base.Offset {
			last = min(last, b.Second)
		}
	}
	all, err := c.Users(ctx)
	for i := usersAt(all, last); err == nil && len(all) > 0 && i >= usersAt(all, s.Base.Second); i-- {
		name := all[i].Name(c.Name)
		err = c.catalog.Read(ctx, name, func(stored io.Reader) error {
			return k.check(name, k.paced(stored), func(content *bufio.Reader) error {
				_, err := object.ReadUsers(content)
				return err
			})
		})
	}
	return err
}

func (k Checker) readSegments(ctx context.Context, s Stretch) error {
	p, err := s.Chain.PlanFrom(ctx, s.Base, Goal{Second: math.MaxInt64, Offset: s.End})
	gap, isGap := errors.AsType[*GapError](err)
	// Retention leaves a spared base none of its segments, so a gap further on is a fault.
	if isGap && gap.Offset == s.Base.Offset && s.Base == s.Chain.Bases[0] && s.Chain.beginsSpared(ctx) {
		return nil
	}
	for i := 0; err == nil && i < len(p.Pieces); i++ {
		if err = k.readSegment(ctx, s.Chain, p.Pieces[i].Segment); err != nil && p.Replan(ctx, i, err) {
			i, err = i-1, nil
		}
	}
	return err
}

func (k Checker) readSegment(ctx context.Context, c *Chain, s object.Segment) error {
	return c.catalog.Read(ctx, s.Name(c.Name), func(stored io.Reader) error {
		if s.IsBundle() { // Its members were checked on their way in.
			return s.Members(k.paced(stored), func(object.Segment, io.Reader) error { return nil })
		}
		return k.checkSegment(s.Name(c.Name), k.paced(stored))
	})
}

func (k Checker) checkSegment(name string, stored io.Reader) error {
	return k.check(name, stored, func(content *bufio.Reader) error {
		return object.CopySegment(io.Discard, content, name, 0, 0)
	})
}

// check reads a stored object to its end. It passes the content to use, unless that is encrypted.
func (k Checker) check(name string, stored io.Reader, use func(*bufio.Reader) error) error {
	sum := object.NewChecksum()
	in := bufio.NewReader(io.TeeReader(stored, sum))
	isSealed, err := object.CheckSealed(in)
	if !isSealed {
		return object.Unpack(in, nil, use)
	}
	if want, isKnown := k.Checksum(name); isKnown && want != sum.Sum32() {
		return cmp.Or(err, object.ErrChecksum)
	}
	return err
}

func (k Checker) paced(stored io.Reader) io.Reader {
	k.Pace(0)
	return pacedReader{stored, k.Pace}
}

type pacedReader struct {
	from io.Reader
	pace func(bytes int)
}

func (r pacedReader) Read(b []byte) (int, error) {
	n, err := r.from.Read(b)
	if n > 0 {
		r.pace(n)
	}
	return n, err
}
