package benchmark

import (
	"bytes"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync/atomic"

	"valkey/frontend/resp"
)

// placeholders are the words in a command that are replaced by numbers. Each occurrence of __rand_int__ gets its own
// number. All occurrences of any other placeholder in one sequence share a number.
var placeholders = [...]string{
	"__rand_int__", "__rand_1st__", "__rand_2nd__", "__rand_3rd__", "__rand_4th__", "__rand_5th__", "__rand_6th__",
	"__rand_7th__", "__rand_8th__", "__rand_9th__",
}

// digits is the length of every placeholder, and so of the zero-padded number that replaces it.
const digits = len("__rand_int__")

// request is what a connection sends in one write: a sequence of commands, repeated to the pipeline depth.
type request struct {
	wire     []byte
	commands int
	// places holds the offsets of the placeholders in wire. The offsets in one entry get the same number.
	places [][]int
	// counters[i] is the index in placeholders of places[i], which selects its counter under --sequential.
	counters []int
	// tags holds the offsets in wire of the hash tags, just inside their braces.
	tags []int
}

// newRequest builds a request from pipeline copies of sequence, which holds the given number of encoded commands.
// Placeholders are replaced only if numbers is set.
func newRequest(sequence []byte, commands, pipeline int, numbers bool) *request {
	r := &request{commands: commands * pipeline}
	for range pipeline {
		at := len(r.wire)
		r.wire = append(r.wire, sequence...)
		r.tags = append(r.tags, find(sequence, tagPlace, at+1)...)
		if !numbers {
			continue
		}
		for i, word := range placeholders {
			places := find(sequence, word, at)
			if i > 0 && len(places) > 0 {
				r.places, r.counters = append(r.places, places), append(r.counters, i)
				continue
			}
			for _, p := range places {
				r.places, r.counters = append(r.places, []int{p}), append(r.counters, i)
			}
		}
	}
	return r
}

// find returns the offset of each occurrence of word in b, plus start.
func find(b []byte, word string, start int) (places []int) {
	for at := 0; ; at += len(word) {
		i := bytes.Index(b[at:], []byte(word))
		if i < 0 {
			return places
		}
		at += i
		places = append(places, start+at)
	}
}

// numbers generates the numbers that replace placeholders, either randomly or sequentially.
type numbers struct {
	// limit is the exclusive upper bound (-r). If it is 0, every number is 0.
	limit uint64
	rng   *rand.Rand
	// counters are shared by all loops under --sequential, and nil for random numbers.
	counters *[len(placeholders)]atomic.Uint64
}

func (n *numbers) next(counter int) uint64 {
	switch {
	case n.limit == 0:
		return 0
	case n.counters != nil:
		return (n.counters[counter].Add(1) - 1) % n.limit
	}
	return n.rng.Uint64N(n.limit)
}

// fill overwrites the placeholders in wire, a copy of r.wire, with new numbers. It also picks one of tags, if there are
// any, for the whole request, because the keys of a multi-key command must share a slot.
func (r *request) fill(wire []byte, n *numbers, tags []tag) {
	if len(r.tags) > 0 && len(tags) > 0 {
		t := tags[n.rng.IntN(len(tags))]
		for _, place := range r.tags {
			copy(wire[place:], t[:])
		}
	}
	for i, places := range r.places {
		number := n.next(r.counters[i])
		first := wire[places[0] : places[0]+digits]
		for d := digits - 1; d >= 0; d-- {
			first[d] = byte('0' + number%10)
			number /= 10
		}
		for _, p := range places[1:] {
			copy(wire[p:], first)
		}
	}
}

// command encodes one command.
func command(args ...string) []byte {
	var w resp.Writer
	w.Array(len(args))
	for _, a := range args {
		w.BulkString(a)
	}
	return w.Buf
}

// sequence encodes commands that are separated by ";" words. A number in front of a command is its repeat count. It
// returns the encoded bytes and the total number of commands.
func sequence(words []string, data string) (wire []byte, commands int) {
	for len(words) > 0 {
		times, args := 1, words
		if i := indexOf(words, ";"); i >= 0 {
			args, words = words[:i], words[i+1:]
		} else {
			words = nil
		}
		if len(args) > 0 && args[0] != "" && args[0][0] >= '1' && args[0][0] <= '9' {
			times, _ = strconv.Atoi(args[0]) // An invalid count becomes 0, which drops the command.
			args = args[1:]
		}
		if len(args) == 0 {
			continue
		}
		filled := make([]string, len(args))
		for i, a := range args {
			filled[i] = strings.ReplaceAll(a, "__data__", data)
		}
		one := command(filled...)
		for range times {
			wire = append(wire, one...)
		}
		commands += times
	}
	return wire, commands
}

func indexOf(words []string, word string) int {
	for i, w := range words {
		if w == word {
			return i
		}
	}
	return -1
}

// payload returns length pseudo-random printable characters, so that a server cannot compress the value away.
func payload(length int) string {
	b := make([]byte, length)
	state := uint32(1234)
	for i := range b {
		state = state*1103515245 + 12345
		b[i] = byte('0' + state>>16&63)
	}
	return string(b)
}
