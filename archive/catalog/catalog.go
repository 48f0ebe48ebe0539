// Package catalog reads what an archive holds, and decides which objects lead to a time, and which have expired.
package catalog

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"

	"valkey/archive/object"
	"valkey/archive/place"
)

// Catalog is a view of an archive. Only Read and Unpack may be called concurrently.
type Catalog struct {
	place.Place
	// Chains have been listed. Of those in Unlisted, only the names are known.
	Chains, Unlisted []*Chain
}

// chainsAtOnce is how many chains are listed in parallel.
const chainsAtOnce = 8

// Open lists the chains of the named primary, or all for "". It ignores whatever else is in the place.
func Open(ctx context.Context, p place.Place, primary string) (*Catalog, error) {
	a, err := Find(ctx, p)
	if err != nil {
		return nil, err
	}
	return a, a.Add(ctx, func(label string) bool { return primary == "" || label == object.Label(primary) })
}

// Find returns a catalog that has only the names of the chains, in Unlisted.
func Find(ctx context.Context, p place.Place) (*Catalog, error) {
	entries, err := p.List(ctx, "")
	a := &Catalog{Place: p}
	for _, e := range entries {
		if label, ok := object.ParseChain(e.Name); ok && e.IsFolder {
			a.Unlisted = append(a.Unlisted, &Chain{Name: e.Name, Label: label, catalog: a})
		}
	}
	return a, err
}

// Add lists the chains with the wanted labels, and moves them from Unlisted to Chains. After an error, Chains has
// none of them.
func (a *Catalog) Add(ctx context.Context, wants func(label string) bool) error {
	added := slices.DeleteFunc(slices.Clone(a.Unlisted), func(c *Chain) bool { return !wants(c.Label) })
	a.Unlisted = slices.DeleteFunc(a.Unlisted, func(c *Chain) bool { return wants(c.Label) })
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	turns := make(chan struct{}, chainsAtOnce)
	var listing sync.WaitGroup
	for _, c := range added {
		turns <- struct{}{}
		listing.Go(func() { // The goroutine ends with its requests.
			if err := c.list(ctx); err != nil {
				fail(err)
			}
			<-turns
		})
	}
	listing.Wait()
	if err := context.Cause(ctx); err != nil {
		return err
	}
	a.Chains = append(a.Chains, added...)
	return nil
}

// Chain returns the listed chain with a name, or nil.
func (a *Catalog) Chain(name string) *Chain {
	if i := slices.IndexFunc(a.Chains, func(c *Chain) bool { return c.Name == name }); i >= 0 {
		return a.Chains[i]
	}
	return nil
}

// ObjectError says that an object is missing, damaged, withheld or locked. Other errors say nothing about the archive.
type ObjectError struct {
	Name string
	Err  error
}

func (e *ObjectError) Error() string {
	switch {
	case errors.Is(e.Err, fs.ErrNotExist):
		return fmt.Sprintf("the object %s is missing", e.Name)
	case errors.Is(e.Err, object.ErrKey), errors.Is(e.Err, place.ErrUnreadable):
		return fmt.Sprintf("the object %s cannot be read: %v", e.Name, e.Err)
	}
	return fmt.Sprintf("the object %s is damaged: %v", e.Name, e.Err)
}

func (e *ObjectError) Unwrap() error { return e.Err }

// Read passes an object to use, as it is stored. An error of use counts as damage, unless the download has failed.
func (a *Catalog) Read(ctx context.Context, name string, use func(io.Reader) error) error {
	stored, err := a.Get(ctx, name)
	in := &download{ctx: ctx, from: stored, err: err}
	if err == nil {
		defer func() { _ = stored.Close() }() // The object was only read.
		err = use(in)
	}
	switch {
	case errors.Is(in.err, fs.ErrNotExist), errors.Is(in.err, place.ErrUnreadable):
		return &ObjectError{name, in.err}
	case in.err != nil:
		return fmt.Errorf("cannot download %s: %w", name, in.err)
	case err != nil:
		return &ObjectError{name, err}
	}
	return nil
}

// Unpack is like Read, but passes the object's content.
func (a *Catalog) Unpack(
	ctx context.Context, name string, keys object.Identities, use func(*bufio.Reader) error,
) error {
	return a.Read(ctx, name, func(stored io.Reader) error { return object.Unpack(stored, keys, use) })
}

// download remembers the error of a transfer, which decoders would report as damage.
type download struct {
	ctx  context.Context
	from io.Reader
	err  error
}

func (d *download) Read(b []byte) (int, error) {
	if d.err == nil {
		d.err = d.ctx.Err()
	}
	if d.err != nil {
		return 0, d.err
	}
	n, err := d.from.Read(b)
	if err != io.EOF { // A wrapped EOF is a broken connection.
		d.err = err
	}
	return n, err
}
