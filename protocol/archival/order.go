package archival

import (
	"fmt"
	"strconv"
	"strings"
)

// PlacesMax is how many archives a fleet knows at a time.
const PlacesMax = 16

// ForgottenField of INFO lists the places that a primary was told to forget, so that the sentinels forget them too.
const ForgottenField = "archives_forgotten"

// Places are the ids of folders or buckets.
type Places []uint64

func (p Places) String() string {
	words := make([]string, len(p))
	for i, id := range p {
		words[i] = fmt.Sprintf("%016x", id)
	}
	return strings.Join(words, ",")
}

// ParsePlaces reverses [Places.String]. It skips what is malformed, and what exceeds PlacesMax.
func ParsePlaces(text string) (p Places) {
	for word := range strings.SplitSeq(text, ",") {
		if id, err := strconv.ParseUint(word, 16, 64); err == nil && len(p) < PlacesMax {
			p = append(p, id)
		}
	}
	return p
}

const orderPrefix = "archives:"

// Order returns the command with which a sentinel sets the archives that a primary expects. The sentinels' user may
// already run it. Orders may be lost, late or repeated, since the next INFO leads to another if need be.
func Order(p Places) []string { return []string{"SLAVEOF", "SYNC", orderPrefix + p.String()} }

// ParseOrder reads the last word of an [Order].
func ParseOrder(word string) (p Places, ok bool) {
	list, ok := strings.CutPrefix(word, orderPrefix)
	if !ok {
		return nil, false
	}
	return ParsePlaces(list), true
}
