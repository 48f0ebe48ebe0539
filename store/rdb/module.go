package rdb

import "fmt"

// The parts of a module's value.
const (
	moduleEOF    = 0
	moduleSint   = 1
	moduleUint   = 2
	moduleFloat  = 3
	moduleDouble = 4
	moduleString = 5
)

// module reads a module's value, or its own data with so many numbers in front. No module is there to take either, so
// it is refused unless the Reader skips it.
func (in *input) module(numbers int, skip bool) error {
	id, err := in.count()
	if err != nil {
		return err
	}
	if !skip {
		return &ForeignError{Offset: in.offset(), Reason: fmt.Sprintf("data of the module %q", moduleName(id))}
	}
	if err := in.counts(numbers); err != nil {
		return err
	}
	return in.moduleParts()
}

// moduleParts skips parts up to the end mark.
func (in *input) moduleParts() error {
	for {
		part, err := in.count()
		if err != nil {
			return err
		}
		switch part {
		case moduleEOF:
			return nil
		case moduleSint, moduleUint:
			err = in.counts(1)
		case moduleFloat:
			_, err = in.take(4)
		case moduleDouble:
			_, err = in.take(8)
		case moduleString:
			_, err = in.text()
		default:
			err = in.corrupt("a part of kind %d in a module's value", part)
		}
		if err != nil {
			return err
		}
	}
}

const moduleLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

// moduleName returns the name of nine letters that a module's number spells; the lowest ten bits are a version.
func moduleName(id uint64) string {
	var name [9]byte
	id >>= 10
	for i := len(name) - 1; i >= 0; i-- {
		name[i] = moduleLetters[id&63]
		id >>= 6
	}
	return string(name[:])
}
