package catalog

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"

	"valkey/archive/object"
	"valkey/archive/place"
)

// Chain is one unbroken replication stream, with the bases from which it can be replayed.
type Chain struct {
	Name, Label string
	// Bases are those not known to be faulty, oldest first. The first and the last have their descriptions.
	Bases []*Base
	// Tail is the last segment, or zero.
	Tail object.Segment
	// Faults are the objects that have been found unusable. Plans and spans leave them out.
	Faults []*ObjectError

	catalog *Catalog
	// stored has every base of which some object exists.
	stored []object.Base
	hours  []string
}

// Base is a snapshot in a chain. Its description is nil until it is needed.
type Base struct {
	object.Base
	*object.Description
}

func (c *Chain) list(ctx context.Context) error {
	// Bases come first: each is stored after its segment, so the tail is then at least as new as they are.
	if err := c.listBases(ctx); err != nil {
		return err
	}
	hours, err := c.catalog.List(ctx, path.Join(c.Name, object.LogFolder))
	if err != nil {
		return err
	}
	for _, e := range hours {
		if e.IsFolder {
			c.hours = append(c.hours, e.Name)
		}
	}
	for _, hour := range slices.Backward(c.hours) {
		segments, _, err := c.listHour(ctx, hour)
		if err != nil {
			return err
		}
		if len(segments) > 0 {
			c.Tail = segments[len(segments)-1]
			break
		}
	}
	return c.describeEnds(ctx)
}

func (c *Chain) listBases(ctx context.Context) error {
	entries, err := c.catalog.List(ctx, path.Join(c.Name, object.BasesFolder))
	var described []object.Base
	hasDump := map[object.Base]bool{}
	for _, e := range entries {
		b, isDescription, ok := object.ParseBase(e.Name)
		switch {
		case !ok:
			continue
		case isDescription:
			described = append(described, b)
		default:
			hasDump[b] = true
		}
		c.stored = append(c.stored, b)
	}
	c.stored = slices.Compact(c.stored)
	for _, b := range described {
		if hasDump[b] {
			c.Bases = append(c.Bases, &Base{Base: b})
		} else {
			c.Faults = append(c.Faults, &ObjectError{b.DumpName(c.Name), fs.ErrNotExist})
		}
	}
	// Beside other bases, a dump without a description is an upload that has not ended.
	if len(described) == 0 && len(c.stored) > 0 {
		c.Faults = append(c.Faults, &ObjectError{c.stored[0].DescriptionName(c.Name), fs.ErrNotExist})
	}
	return err
}

// Users lists the stored users, oldest first.
func (c *Chain) Users(ctx context.Context) (all []object.Users, err error) {
	entries, err := c.catalog.List(ctx, path.Join(c.Name, object.UsersFolder))
	for _, e := range entries {
		if u, ok := object.ParseUsers(e.Name); ok {
			all = append(all, u)
		}
	}
	return all, err
}

// UsersAt returns the users that a restore of a second takes.
func (c *Chain) UsersAt(ctx context.Context, second int64) (object.Users, error) {
	all, err := c.Users(ctx)
	if err != nil {
		return object.Users{}, err
	}
	if len(all) == 0 {
		return object.Users{}, fmt.Errorf("%s/%s is missing, %w", c.Name, object.UsersFolder, ErrNoUsers)
	}
	return all[usersAt(all, second)], nil
}

// ErrNoUsers ends the error for a chain without users.
var ErrNoUsers = errors.New("as when the archiver may not run ACL LIST, or a lifecycle rule has removed it")

// usersAt returns the index of the users at the end of a second, or 0 if all are later.
func usersAt(all []object.Users, second int64) (index int) {
	for i, u := range all {
		if u.Micros/1e6 <= second {
			index = i
		}
	}
	return index
}

// Notes lists the notes in the order of their offsets.
func (c *Chain) Notes(ctx context.Context) (all []object.Note, err error) {
	entries, err := c.catalog.List(ctx, path.Join(c.Name, object.NotesFolder))
	for _, e := range entries {
		if n, ok := object.ParseNote(e.Name); ok {
			all = append(all, n)
		}
	}
	return all, err
}

// WithheldSettings returns an error if the place does not hand out the description of the newest base that has one.
func (c *Chain) WithheldSettings() error {
	for _, b := range slices.Backward(c.stored) {
		if last := c.LastBase(); last != nil && last.Base == b {
			break
		}
		if fault := c.faultOf(b.DescriptionName(c.Name)); fault != nil && errors.Is(fault, place.ErrUnreadable) {
			return fault
		}
	}
	return nil
}

// faultOf returns what is known to be wrong with an object, or nil.
func (c *Chain) faultOf(name string) *ObjectError {
	if i := slices.IndexFunc(c.Faults, func(f *ObjectError) bool { return f.Name == name }); i >= 0 {
		return c.Faults[i]
	}
	return nil
}

// Describe fills in the description of b.
func (c *Chain) Describe(ctx context.Context, b *Base) error {
	if b.Description != nil {
		return nil
	}
	const bytesMax = 1 << 20
	var d object.Description
	if err := c.catalog.Unpack(ctx, b.DescriptionName(c.Name), nil, func(content *bufio.Reader) error {
		return json.NewDecoder(io.LimitReader(content, bytesMax)).Decode(&d)
	}); err != nil {
		return err
	}
	if d.Format != object.Format {
		return fmt.Errorf("the chain %s has the format %d, which needs a later release", c.Name, d.Format)
	}
	b.Description = &d
	return nil
}

func (c *Chain) describeEnds(ctx context.Context) error {
	if len(c.Bases) == 0 {
		return nil
	}
	err := c.Describe(ctx, c.Bases[0])
	if err == nil {
		err = c.Describe(ctx, c.LastBase())
	}
	return c.Exclude(ctx, err)
}

// Exclude takes the object that an ObjectError names out of use. It returns any other error.
func (c *Chain) Exclude(ctx context.Context, err error) error {
	fault, ok := errors.AsType[*ObjectError](err)
	if !ok {
		return err
	}
	c.Faults = append(c.Faults, fault)
	c.Bases = slices.DeleteFunc(slices.Clone(c.Bases), func(b *Base) bool {
		return fault.Name == b.DumpName(c.Name) || fault.Name == b.DescriptionName(c.Name)
	})
	return c.describeEnds(ctx)
}

// LastBase returns the newest base, or nil.
func (c *Chain) LastBase() *Base {
	if len(c.Bases) == 0 {
		return nil
	}
	return c.Bases[len(c.Bases)-1]
}

// ReadDump passes the stored dump of a described base to use, and then checks its checksum.
func (c *Chain) ReadDump(ctx context.Context, b *Base, use func(io.Reader) error) error {
	return c.catalog.Read(ctx, b.DumpName(c.Name), func(stored io.Reader) error {
		sum := object.NewChecksum()
		if err := use(io.TeeReader(stored, sum)); err != nil {
			return err
		}
		if _, err := io.Copy(sum, stored); err != nil || sum.Sum32() != b.Checksum {
			return object.ErrChecksum
		}
		return nil
	})
}

// Period returns the first and the last second that the chain could restore without faults. ok is false if it has
// never had a base.
func (c *Chain) Period() (first, last int64, ok bool) {
	if len(c.stored) == 0 {
		return 0, 0, false
	}
	return c.stored[0].Second, max(c.stored[len(c.stored)-1].Second, c.Tail.Next-1), true
}

// HasShrunk reports whether one of the chain's bases has gone since it was listed, as by retention.
func (c *Chain) HasShrunk(ctx context.Context) bool {
	now := &Chain{Name: c.Name, catalog: c.catalog}
	return now.listBases(ctx) == nil &&
		slices.ContainsFunc(c.stored, func(b object.Base) bool { return !slices.Contains(now.stored, b) })
}

// Relist forgets all that is known of the chain, and lists it again.
func (c *Chain) Relist(ctx context.Context) error {
	*c = Chain{Name: c.Name, Label: c.Label, catalog: c.catalog}
	return c.list(ctx)
}
