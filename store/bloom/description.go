package bloom

import (
	"errors"
	"math"

	"valkey/store"
)

// description is everything about a filter except its bits.
type description struct {
	Settings
	Shape
	items int64
}

// Sizes of the parts of BF.LOAD's format; the RDB form uses the same bitmap header. An element's Key consists of the
// settings, the bitmap header and the counts (items and capacity).
const (
	settingsBytes     = 4 + 8 + 8 + 1
	bitmapHeaderBytes = 1 + 8 + 4 + len(Seed{})
	countsBytes       = 8 + 8
	descriptionBytes  = settingsBytes + bitmapHeaderBytes + countsBytes

	bitmapVersion = 1
)

// Errors for an invalid value in a file or payload.
var (
	// ErrRate means a false positive rate or a tightening ratio that is not between 0 and 1.
	ErrRate = errors.New("a rate is not between 0 and 1")

	errBitmap = errors.New("a bitmap has a wrong header or length")
	errCounts = errors.New("the items of a filter do not fit its capacity")
	errSeed   = errors.New("a filter has another seed than the value")
)

// IsRate reports whether a number can be a false positive rate or a tightening ratio.
func IsRate(f float64) bool { return f > 0 && f < 1 }

func (s *Settings) randomFlag() byte {
	if s.RandomSeed {
		return 1
	}
	return 0
}

func appendSettings(b []byte, s *Settings) []byte {
	b = le.AppendUint32(b, s.Expansion)
	b = le.AppendUint64(b, math.Float64bits(s.Rate))
	b = le.AppendUint64(b, math.Float64bits(s.Tightening))
	return append(b, s.randomFlag())
}

func settingsAt(b []byte) Settings {
	return Settings{
		Expansion: le.Uint32(b), Rate: math.Float64frombits(le.Uint64(b[4:])),
		Tightening: math.Float64frombits(le.Uint64(b[12:])), RandomSeed: b[20] == 1,
	}
}

func appendBitmapHeader(b []byte, s Shape, seed *Seed) []byte {
	b = le.AppendUint64(append(b, bitmapVersion), uint64(s.Bytes))
	return append(le.AppendUint32(b, s.Hashes), seed[:]...)
}

func (d *description) setBitmapHeader(b []byte) {
	d.Bytes = int64(le.Uint64(b[1:]))
	d.Hashes = le.Uint32(b[9:])
	d.Seed = Seed(b[13:])
}

func (d *description) appendCounts(b []byte) []byte {
	return le.AppendUint64(le.AppendUint64(b, uint64(d.items)), uint64(d.Capacity))
}

func (d *description) setCounts(b []byte) {
	d.items, d.Capacity = int64(le.Uint64(b)), int64(le.Uint64(b[8:]))
}

// element returns the store.Element for one page of the filter's bits. The element's Key is built in room, a scratch
// buffer.
func (d *description) element(room []byte, page int, bits []byte, isLast bool) store.Element {
	key := d.appendCounts(appendBitmapHeader(appendSettings(room[:0], &d.Settings), d.Shape, &d.Seed))
	e := store.Element{Key: key, Value: bits, Num: int64(page)}
	if isLast {
		e.Tag = lastFilter
	}
	return e
}

func describedBy(e store.Element) (d description) {
	d.Settings = settingsAt(e.Key)
	d.setBitmapHeader(e.Key[settingsBytes:])
	d.setCounts(e.Key[settingsBytes+bitmapHeaderBytes:])
	return d
}

// check rejects a filter that no command could have created, or that would make a command divide by zero or loop for
// long.
func (d description) check(isLast bool) error {
	switch {
	case !IsRate(d.Rate) || !IsRate(d.Tightening):
		return ErrRate
	case d.Bytes <= 0 || d.Hashes == 0 || d.Hashes > hashesMax:
		return errBitmap
	case d.Capacity <= 0 || d.items < 0 || d.items > d.Capacity:
		return errCounts
	case !isLast && (d.items < d.Capacity || d.Expansion == 0):
		return errCounts
	case !d.RandomSeed && d.Seed != FixedSeed:
		return errSeed
	}
	return nil
}

// decoder turns the filters of a file or payload into elements. It validates each filter, and checks that they are
// consistent with each other.
type decoder struct {
	// description describes the filter being decoded.
	description
	// left is the number of filters that remain to be decoded and validated.
	left     int
	capacity int64
	add      func(store.Element) error
}

var errFilterCount = errors.New("the number of filters is out of range")

func newDecoder(s Settings, filters uint64, add func(store.Element) error) (*decoder, error) {
	if filters == 0 || filters > FiltersMax {
		return nil, errFilterCount
	}
	return &decoder{description: description{Settings: s}, left: int(filters), add: add}, nil
}

// accept validates the next filter, given its bitmap. The caller must have set its items and Capacity.
func (d *decoder) accept(bitmap []byte) error {
	if len(bitmap) < bitmapHeaderBytes || bitmap[0] != bitmapVersion {
		return errBitmap
	}
	seed, isFirst := d.Seed, d.capacity == 0
	d.setBitmapHeader(bitmap)
	switch {
	case d.Bytes != int64(len(bitmap)-bitmapHeaderBytes):
		return errBitmap
	case !isFirst && d.Seed != seed:
		return errSeed
	case d.Capacity > math.MaxInt64-d.capacity:
		return errCounts
	}
	d.capacity += d.Capacity
	d.left--
	return d.check(d.left == 0)
}

// emit calls add for each page of the filter just accepted.
func (d *decoder) emit(bitmap []byte) error {
	e, bits := d.element(nil, 0, nil, d.left == 0), bitmap[bitmapHeaderBytes:]
	for page := range d.pages() {
		e.Num, e.Value = int64(page), bits[page<<pageShift:][:d.pageLen(page)]
		if err := d.add(e); err != nil {
			return err
		}
	}
	return nil
}
