package catalog

import (
	"cmp"
	"context"
	"io"
	"iter"
	"math"
	"path"
	"slices"
	"sync"

	"valkey/archive/object"
)

// hoursAtOnce is how many folders of a chain are listed in parallel.
const hoursAtOnce = 32

// Segments yields the usable segments and bundles in the order of their ends, from the given second to the tail.
func (c *Chain) Segments(ctx context.Context, second int64) iter.Seq2[object.Segment, error] {
	return func(yield func(object.Segment, error) bool) {
		first, _ := slices.BinarySearch(c.hours, object.Hour(second))
		// The batches grow, since many callers stop early.
		for hours, n := c.hours[first:], 1; len(hours) > 0; n = min(4*n, hoursAtOnce) {
			n = min(n, len(hours))
			segments, err := c.listHours(ctx, hours[:n])
			if err != nil {
				yield(object.Segment{}, err)
				return
			}
			for _, s := range segments {
				if s.Second >= second && s.Start < c.Tail.End && !yield(s, nil) {
					return
				}
			}
			hours = hours[n:]
		}
	}
}

func (c *Chain) listHours(ctx context.Context, hours []string) ([]object.Segment, error) {
	segments, errs := make([][]object.Segment, len(hours)), make([]error, len(hours))
	var listing sync.WaitGroup
	for i, hour := range hours {
		listing.Go(func() { segments[i], _, errs[i] = c.listHour(ctx, hour) }) // The goroutine ends with its requests.
	}
	listing.Wait()
	return slices.Concat(segments...), cmp.Or(errs...)
}

// listHour returns the objects of an hour that are not known to be faulty. Those that a bundle covers are needless.
func (c *Chain) listHour(ctx context.Context, hour string) (usable, needless []object.Segment, err error) {
	all, err := c.readHour(ctx, hour)
	coveredFrom := int64(math.MaxInt64)
	for _, s := range slices.Backward(all) {
		switch {
		case len(c.Faults) > 0 && c.faultOf(s.Name(c.Name)) != nil:
		case s.Start >= coveredFrom:
			needless = append(needless, s)
		default:
			usable = append(usable, s)
			if s.IsBundle() {
				coveredFrom = s.Start
			}
		}
	}
	slices.Reverse(usable)
	return usable, needless, err
}

// readHour returns the objects of an hour in the order of their ends. A bundle follows all that it covers.
func (c *Chain) readHour(ctx context.Context, hour string) (all []object.Segment, err error) {
	entries, err := c.catalog.List(ctx, path.Join(c.Name, object.LogFolder, hour))
	for _, e := range entries {
		if s, ok := object.ParseSegment(e.Name); ok {
			all = append(all, s)
		}
	}
	slices.SortStableFunc(all, func(a, b object.Segment) int {
		return cmp.Or(cmp.Compare(a.End, b.End), cmp.Compare(b.Start, a.Start))
	})
	return all, err
}

// readMembers passes the segments in an object to use, each as it is stored.
func (c *Chain) readMembers(ctx context.Context, s object.Segment, use func(object.Segment, io.Reader) error) error {
	return c.catalog.Read(ctx, s.Name(c.Name), func(stored io.Reader) error { return s.Members(stored, use) })
}
