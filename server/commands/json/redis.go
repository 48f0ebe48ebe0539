package json

import (
	"bytes"
	"math"
	"slices"
	"strconv"

	"valkey/store/json"
	"valkey/store/json/path"
)

// typed reports whether the client gets RedisJSON's RESP3 replies.
func (c *call) typed() bool { return c.redis && c.Reply.Proto == 3 }

func (c *call) reading() path.Reading {
	if c.redisPaths {
		return path.AsRedis
	}
	return path.AsValkey
}

// redisFloat returns a computed number formatted as RedisJSON does: the shortest text that parses back exactly, and
// always with a fraction or an exponent.
func (c *call) redisFloat(f float64) (json.Value, error) {
	const plainMin, plainEnd = 1e-5, 1e16
	text := c.text[:0]
	if size := math.Abs(f); size != 0 && (size < plainMin || size >= plainEnd) {
		digits, exponent, _ := bytes.Cut(strconv.AppendFloat(text, f, 'e', -1, 64), []byte("e"))
		// Go writes the exponent with a sign and at least two digits; RedisJSON does not.
		n, _ := strconv.Atoi(string(exponent))
		text = strconv.AppendInt(append(digits, 'e'), int64(n), 10)
	} else if f == math.Trunc(f) {
		text = strconv.AppendFloat(text, f, 'f', 1, 64)
	} else {
		text = strconv.AppendFloat(text, f, 'f', -1, 64)
	}
	c.text = text[:0]
	c.byResult = true
	return c.parse(text)
}

// redisTrim returns the range of elements that RedisJSON's JSON.ARRTRIM keeps; to is exclusive. A stop before the first
// element is clamped to that element.
func redisTrim(start, stop, length int) (from, to int) {
	to = min(max(fromEnd(stop, length), 0), length-1) + 1
	return min(max(fromEnd(start, length), 0), to), to
}

// redisSearched returns the range of elements that RedisJSON's JSON.ARRINDEX searches; to is exclusive. A start after
// the last element is clamped to that element.
func redisSearched(start, end, length int) (from, to int) {
	from = min(max(fromEnd(start, length), 0), length-1)
	if end == 0 {
		return from, length
	}
	return from, fromEnd(end, length)
}

// outermost returns the trails whose values are not nested inside the value of another trail.
func outermost(trails []json.Trail) (outer []json.Trail) {
	if !slices.ContainsFunc(trails, func(t json.Trail) bool { return len(t) != len(trails[0]) }) {
		return trails
	}
	// spell returns a string that identifies trail, and the lengths of the prefixes that identify its ancestors.
	spell := func(trail json.Trail) (name []byte, ends []int) {
		for _, step := range trail {
			ends = append(ends, len(name))
			name = strconv.AppendInt(strconv.AppendQuote(name, string(step.Name)), int64(step.Index), 10)
		}
		return name, ends
	}
	seen := map[string]bool{}
next:
	for _, trail := range slices.Backward(innermostFirst(slices.Clone(trails))) {
		name, ends := spell(trail)
		for _, end := range append(ends, len(name)) {
			if seen[string(name[:end])] {
				continue next
			}
		}
		seen[string(name)] = true
		outer = append(outer, trail)
	}
	return outer
}
