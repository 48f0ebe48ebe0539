package rdb

import (
	"encoding/binary"
	"fmt"
)

// The parts of a module's value.
const (
	moduleEOF    = 0
	moduleSint   = 1
	moduleUint   = 2
	moduleFloat  = 3
	moduleDouble = 4
	moduleString = 5
)

// module skips a module's value or its own data, and returns the name of its type.
func (in *input) module() (name string, err error) {
	id, err := in.count()
	if err != nil {
		return "", err
	}
	return spelled(id>>10, 9, moduleLetters), in.moduleParts() // the lowest bits are a version
}

// keyMeta skips what modules of Redis have attached to a key. It returns the name of the last class that may be
// dropped, and of the last that its module insists on.
func (in *input) keyMeta() (optional, required string, err error) {
	classes, err := in.count()
	for ; classes > 0 && err == nil; classes-- {
		var b []byte
		if b, err = in.take(4); err != nil {
			break
		}
		class := binary.LittleEndian.Uint32(b)
		if name := spelled(uint64(class>>8), 4, classLetters); class&classOptional != 0 { // flags and a version are lowest
			optional = name
		} else {
			required = name
		}
		err = in.moduleParts()
	}
	return optional, required, err
}

func requiredMeta(class string) string { return fmt.Sprintf("metadata of the module class %q", class) }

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

const (
	alphanumerics = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
	moduleLetters = alphanumerics + "-_"
	classLetters  = alphanumerics + "_-"

	classOptional = 1
)

// spelled returns the name of n letters that a number spells, in six bits each.
func spelled(id uint64, n int, letters string) string {
	name := make([]byte, n)
	for i := n - 1; i >= 0; i-- {
		name[i] = letters[id&63]
		id >>= 6
	}
	return string(name)
}
