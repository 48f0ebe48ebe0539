package hashes

import (
	"encoding/binary"

	"valkey/store"
	"valkey/store/packed"
)

// The RDB type bytes that Redis 7.4 and later use for hashes with field deadlines. The first two, written by the
// release candidates of 7.4, lack the leading earliest deadline.
const (
	codeRedisFieldsRC   = 22
	codeRedisListpackRC = 23
	codeRedisFields     = 24
	codeRedisListpack   = 25

	// redisDeadlineMax is the latest field deadline that Redis can store, in Unix milliseconds.
	redisDeadlineMax = 1<<48 - 1

	badDeadline = "a field with a deadline that cannot be"
)

type adder = func(store.Element) error

var redisForms = []store.Form{
	{Code: codeRedisFieldsRC, Redis: true, Read: func(r store.PartReader, add adder) error {
		return readRedisFields(r, 1, add)
	}},
	{Code: codeRedisListpackRC, Redis: true, Read: readRedisListpack},
	{Code: codeRedisFields, Redis: true, Read: func(r store.PartReader, add adder) error {
		earliest, err := r.Raw(8)
		if err != nil {
			return err
		}
		return readRedisFields(r, binary.LittleEndian.Uint64(earliest), add)
	}},
	{Code: codeRedisListpack, Redis: true, Read: func(r store.PartReader, add adder) error {
		if _, err := r.Raw(8); err != nil {
			return err
		}
		return readRedisListpack(r, add)
	}},
}

// readRedisFields reads fields that are each preceded by a number n: 0 means no deadline, and otherwise the deadline is
// earliest+n-1, in milliseconds.
func readRedisFields(r store.PartReader, earliest uint64, add adder) error {
	n, err := r.Count()
	for e := announced(n); n > 0 && err == nil; n-- {
		var after uint64
		if after, err = r.Number(); err != nil {
			return err
		}
		e.Tag, e.Num = tagTable, 0
		if after > 0 {
			if earliest > redisDeadlineMax || after-1 > redisDeadlineMax-earliest {
				return r.Corrupt(badDeadline)
			}
			e.Num = max(int64(earliest+after-1), 1)
		}
		if err = readField(r, &e); err == nil {
			err = add(e)
		}
	}
	return err
}

// readRedisListpack reads a listpack of (field, value, deadline) triples; a deadline of 0 means none.
func readRedisListpack(r store.PartReader, add adder) error {
	b, err := r.Text()
	if err != nil {
		return err
	}
	field, n := store.Element{Tag: tagTable}, 0
	why := packed.WalkListpack(b, func(e packed.Element) {
		n++
		switch {
		case err != nil:
		case n%3 == 1:
			field.Key = text(e)
		case n%3 == 2:
			field.Value = text(e)
		case !e.IsNum || e.Num < 0 || e.Num > redisDeadlineMax:
			err = r.Corrupt(badDeadline)
		default:
			field.Num = e.Num
			err = add(field)
		}
	})
	if why == "" && n%3 != 0 {
		why = "a field without a value or a deadline"
	}
	if why != "" {
		return r.Corrupt(why)
	}
	return err
}
