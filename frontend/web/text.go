package web

import (
	"iter"
	"strconv"
	"strings"
)

// Printable makes a user's bytes safe to show. Invalid UTF-8, control characters, invisible characters and those that
// change the direction of text become Go's escapes, and a backslash is doubled, so different texts stay different.
func Printable(s string) string {
	quoted := strconv.Quote(s)
	if len(quoted) == len(s)+2 {
		return s
	}
	return strings.ReplaceAll(quoted[1:len(quoted)-1], `\"`, `"`)
}

// InfoFields yields the names and values in a reply of INFO.
func InfoFields(info string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for line := range strings.SplitSeq(info, "\r\n") {
			if name, value, ok := strings.Cut(line, ":"); ok && !yield(name, value) {
				return
			}
		}
	}
}

// Attributes splits a value of INFO that is a list, such as ip=10.0.0.2,port=6379.
func Attributes(value string) map[string]string {
	all := map[string]string{}
	for pair := range strings.SplitSeq(value, ",") {
		name, v, _ := strings.Cut(pair, "=")
		all[name] = v
	}
	return all
}

// Replica is a replica as its primary's INFO lists it.
type Replica struct {
	Host, Port, State string
	// Offset is the replication offset that the replica has acknowledged.
	Offset int64
	// LagBytes is the distance from Offset to the primary's offset.
	LagBytes      int64
	AckAgeSeconds int64
}

// Replicas returns the replicas listed in a reply of INFO.
func Replicas(info string) (list []Replica) {
	var end int64
	for name, value := range InfoFields(info) {
		if name == "master_repl_offset" {
			end, _ = strconv.ParseInt(value, 10, 64) // An invalid number counts as 0, here and below.
		} else if isNumbered(name, "slave") {
			a := Attributes(value)
			r := Replica{Host: a["ip"], Port: a["port"], State: a["state"]}
			r.Offset, _ = strconv.ParseInt(a["offset"], 10, 64)
			r.AckAgeSeconds, _ = strconv.ParseInt(a["lag"], 10, 64)
			list = append(list, r)
		}
	}
	for i := range list {
		list[i].LagBytes = max(end-list[i].Offset, 0)
	}
	return list
}

// isNumbered reports whether a name is a prefix and a number, as db0 is.
func isNumbered(name, prefix string) bool {
	number, ok := strings.CutPrefix(name, prefix)
	return ok && number != "" && strings.Trim(number, "0123456789") == ""
}
