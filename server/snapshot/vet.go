package snapshot

import (
	"errors"
	"io"

	"valkey/store"
	"valkey/store/rdb"
)

// Vet reads a snapshot without storing anything, and returns the error with which Load would refuse it as foreign, as
// unsupported, or for its databases. A snapshot of the version that this server writes is not read.
func Vet(r io.Reader, o rdb.ReadOptions, s *store.Store, quit <-chan struct{}) (rdb.Version, error) {
	aborted := func(rdb.Item) error {
		select {
		case <-quit:
			return ErrAborted
		default:
			return nil
		}
	}
	o.Kinds, o.Pieces, o.Skipped, o.IgnoreChecksum = s.Kinds(), aborted, nil, true
	in := rdb.NewReader(r, o)
	err := in.Begin()
	for err == nil && in.Version() != rdb.V80 {
		var it rdb.Item
		switch it, err = in.Next(); {
		case errors.Is(err, io.EOF):
			return in.Version(), nil
		case err != nil:
		case it.DB >= s.Databases():
			err = errDatabase(it.DB)
		default:
			err = aborted(it)
		}
	}
	return in.Version(), err
}
