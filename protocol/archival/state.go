package archival

import (
	"fmt"
	"strconv"
	"strings"
)

// AgeMax is the age in seconds from which an archive counts as behind.
const AgeMax = 60

// State is what a primary knows of one archive: the value of a line archiveN in INFO.
type State struct {
	// Place is the id of the folder or bucket, and Archiver that of the connected process, or 0.
	Place, Archiver uint64
	// Offset is how much of the stream is stored.
	Offset int64
	// Newest is the Unix time of the last second that can be restored, or 0 if none is known.
	Newest int64
	// Age is that second's age in seconds, or else the time for which the primary has known of the archive.
	Age int64
	// Verdict has an empty Fault if the primary is of release 0.8.0.
	Verdict
	// IsUnheard is set if the primary knows of the archive only from the sentinels.
	IsUnheard bool
}

func (s State) String() string {
	text := fmt.Sprintf("place=%016x,archiver=%x,offset=%d,newest=%d,age=%d,fault=%s,proven=%d", s.Place, s.Archiver,
		s.Offset, s.Newest, s.Age, s.Fault, s.ProvenAge)
	if s.IsUnheard {
		text += ",unheard=1"
	}
	return text
}

// ParseState reverses [State.String]. A field that is missing or malformed counts as zero.
func ParseState(line string) State {
	fields := map[string]string{}
	for pair := range strings.SplitSeq(line, ",") {
		name, value, _ := strings.Cut(pair, "=")
		fields[name] = value
	}
	id := func(name string) uint64 {
		n, _ := strconv.ParseUint(fields[name], 16, 64)
		return n
	}
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(fields[name], 10, 64)
		return n
	}
	s := State{
		Place: id("place"), Archiver: id("archiver"), Offset: number("offset"), Newest: number("newest"),
		Age: number("age"), Verdict: Verdict{ProvenAge: NeverProven}, IsUnheard: fields["unheard"] == "1",
	}
	if fault := fields["fault"]; fault != "" {
		s.Verdict = ParseVerdict(fault + "," + fields["proven"])
	}
	return s
}

// Trouble returns why the archive cannot be relied on and what to do about it, or two empty strings.
func (s State) Trouble() (problem, remedy string) {
	const startOrForget = "start it, or run valkey-archive forget"
	switch {
	case s.IsUnheard:
		return "no archiver has reached this primary", "start one and let it through the firewall, or run " +
			"valkey-archive forget"
	case s.Archiver == 0:
		return "no archiver is connected", startOrForget
	case s.Fault.IsFound() && (s.Fault != PastDamaged || s.Age <= AgeMax):
		return s.Fault.Explain()
	case s.Age > AgeMax:
		return "it is over a minute behind", SeeLog
	}
	return "", ""
}
