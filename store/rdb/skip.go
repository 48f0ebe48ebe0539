package rdb

// This file skips values that this server cannot represent. They are parsed only to find the next key, so that
// valkey-check-rdb can name every key that prevents loading.

// bitmapSince is the first version in which type 33 is a bitmap.
const bitmapSince Version = 16

// skip skips a value of type t. If its layout is not known, skip reads nothing and returns false.
func (in *input) skip(t Type) (known bool, err error) {
	switch redis := in.version.Foreign(); {
	case !redis && t == typePathHash:
		err = in.repeat(in.skipPath)
	case redis && t == typeArray:
		err = in.skipArray()
	case redis && t == typeBitmap && in.version >= bitmapSince:
		err = in.skipNumberAndText() // the bitmap's length, then its bits
	case redis && t == typeTimedSetListpack:
		if _, err = in.take(8); err == nil { // the earliest deadline
			err = in.skipText()
		}
	case redis && t == typeTimedSet:
		if _, err = in.take(8); err == nil {
			err = in.repeat(in.skipNumberAndText) // a deadline and a member
		}
	case redis && t == typeRateLimiter:
		err = in.counts(1)
	default:
		return false, nil
	}
	return true, err
}

// repeat reads a count, and calls each that many times.
func (in *input) repeat(each func() error) error {
	n, err := in.count()
	for ; n > 0 && err == nil; n-- {
		err = each()
	}
	return err
}

func (in *input) skipText() error {
	_, err := in.text()
	return err
}

func (in *input) skipNumberAndText() error {
	if err := in.counts(1); err != nil {
		return err
	}
	return in.skipText()
}

// skipPath skips one entry of a typePathHash value: a path, followed by its fields and their values.
func (in *input) skipPath() error {
	if err := in.skipText(); err != nil {
		return err
	}
	return in.repeat(func() error {
		if err := in.skipText(); err != nil {
			return err
		}
		return in.skipText()
	})
}

// skipArray skips an array: the number of elements, the optional index of the next insertion, and the elements.
func (in *input) skipArray() error {
	n, err := in.count()
	if err != nil {
		return err
	}
	hasPlace, err := in.count()
	if err == nil && hasPlace == 1 {
		err = in.counts(1)
	}
	for ; n > 0 && err == nil; n-- {
		err = in.skipArrayElement()
	}
	return err
}

// The type tags of the elements of a Redis array value.
const (
	arrayString = iota
	arrayInteger
	arrayFloat
	arrayShortString
)

// skipArrayElement skips an element's index, tag and value.
func (in *input) skipArrayElement() error {
	if err := in.counts(1); err != nil {
		return err
	}
	switch tag, err := in.count(); {
	case err != nil:
		return err
	case tag == arrayString, tag == arrayShortString:
		return in.skipText()
	case tag == arrayInteger, tag == arrayFloat:
		_, err = in.take(8)
		return err
	default:
		return in.corrupt("an element of an array with the tag %d", tag)
	}
}
