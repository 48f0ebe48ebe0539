package syncset

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// State is what a server does about sets.
type State string

// The states of a server.
const (
	Following State = "following" // a replica
	Idle      State = "idle"      // a primary without a set: in strict mode it serves nothing
	Waiting   State = "waiting"   // it has taken a set, and waits out the lease that it granted
	Leading   State = "leading"   // it is the primary of the last set in its data
)

// Report is a server's answer to an order, taken after the order had its effect.
type Report struct {
	Run    string // the run id
	Data   string // the data id
	Min    int    // min-sync-replicas; with 0 the server leads no set
	State  State
	Pledge Number   // the highest claim that this process has accepted
	Last   Set      // the last record in its data
	Offset int64    // of the replication stream
	Next   Number   // while Waiting: the set that it will lead
	Leased bool     // while Leading: every member has renewed its grant within Lease, so it serves or is about to
	Silent []string // while Leading: run ids of the members that have been silent for a lease, or have hung up

	// HasAncestry is false for a release that reports neither of the following, and does not know [Renew].
	HasAncestry bool
	Ancestry    Ancestry
	Stake       Position // what a copy has to descend from; zero if the server has no promised data

	// Damaged is set if the server has data that failed a check, and therefore no position. Noted is then the position
	// of the last write by the damaged file's own word, or zero. It is a reason to wait, and never a proof.
	Damaged bool
	Noted   Position

	// Unprotected is the offset at which the last write ends, if that was made after the data left strict mode; else 0.
	Unprotected int64

	// Stopped is set while the data id comes from the mark of an orderly stop. The data is then exactly what the
	// server had when it stopped, and not a snapshot from before.
	Stopped bool

	// Yields is set by a release that knows [Yield].
	Yields bool

	// TakesHints is set by a release that knows [Order.Hint].
	TakesHints bool

	// Delays are, while Leading, how long each of Last.Replicas has lately taken to acknowledge, in whole milliseconds.
	// The list is empty until all are measured, and from servers of earlier releases.
	Delays []time.Duration

	// Slow are, while Leading, the run ids of the replicas whose delay has stayed above [SlowAbove], members or not.
	Slow []string
}

// A replica is slow if its acknowledgements take longer than SlowDelay, and slowFactor times as long as a member's.
const (
	SlowDelay  = 50 * time.Millisecond
	slowFactor = 4
)

// SlowAbove is the longest delay that is not slow beside the fastest member's.
func SlowAbove(fastest time.Duration) time.Duration { return max(SlowDelay, slowFactor*fastest) }

// Position is how new the server's data is.
func (r Report) Position() Position { return r.Ancestry.Position(r.Last.Number, r.Offset) }

// String is name=value pairs with spaces between them. Later versions may add pairs.
func (r Report) String() string {
	text := fmt.Sprintf("run=%s data=%s min=%d state=%s pledge=%s last=%s offset=%d next=%s leased=%t silent=%s",
		r.Run, r.Data, r.Min, r.State, r.Pledge, r.Last, r.Offset, r.Next, r.Leased, strings.Join(r.Silent, ","))
	if r.HasAncestry {
		text += " ancestry=" + r.Ancestry.String() + " stake=" + r.Stake.String()
	}
	if r.Damaged {
		text += " damaged=true"
	}
	if r.Noted != (Position{}) {
		text += " noted=" + r.Noted.String()
	}
	if r.Unprotected > 0 {
		text += " unprotected=" + strconv.FormatInt(r.Unprotected, 10)
	}
	if r.Stopped {
		text += " stopped=true"
	}
	if r.Yields {
		text += " yields=true"
	}
	if r.TakesHints {
		text += " hints=true"
	}
	// A replica outside the set has named itself, and must not be able to spoil the report.
	if slow := slices.DeleteFunc(slices.Clone(r.Slow), isNoToken); len(slow) > 0 {
		text += " slow=" + strings.Join(slow, ",")
	}
	separator := " delays="
	for _, d := range r.Delays {
		text, separator = text+separator+strconv.FormatInt(d.Milliseconds(), 10), ","
	}
	return text
}

// ParseReport reads what [Report.String] writes, and skips pairs that it does not know.
func ParseReport(text string) (Report, error) {
	f := map[string]string{}
	for pair := range strings.SplitSeq(text, " ") {
		name, value, _ := strings.Cut(pair, "=")
		f[name] = value
	}
	r := Report{
		Run: f["run"], Data: f["data"], State: State(f["state"]),
		Damaged: f["damaged"] == "true", Stopped: f["stopped"] == "true", Yields: f["yields"] == "true",
		TakesHints: f["hints"] == "true",
	}
	var errs [11]error
	r.Min, errs[0] = strconv.Atoi(f["min"])
	r.Pledge, errs[1] = ParseNumber(f["pledge"])
	r.Last, errs[2] = ParseSet(f["last"])
	r.Offset, errs[3] = strconv.ParseInt(f["offset"], 10, 64)
	r.Next, errs[4] = ParseNumber(f["next"])
	r.Leased, errs[5] = strconv.ParseBool(f["leased"])
	r.Ancestry, errs[6] = ParseAncestry(f["ancestry"], r.Last.Number)
	r.HasAncestry = f["ancestry"] != ""
	if r.HasAncestry {
		r.Stake, errs[7] = ParsePosition(f["stake"])
	}
	r.Delays, errs[8] = parseDelays(f["delays"], len(r.Last.Replicas()))
	if f["noted"] != "" {
		r.Noted, errs[9] = ParsePosition(f["noted"])
	}
	if f["unprotected"] != "" {
		r.Unprotected, errs[10] = strconv.ParseInt(f["unprotected"], 10, 64)
	}
	if f["silent"] != "" {
		r.Silent = strings.SplitN(f["silent"], ",", MembersMax)
	}
	if f["slow"] != "" {
		r.Slow = strings.SplitN(f["slow"], ",", MeasuredMax)
	}
	if errors.Join(errs[:]...) != nil || !r.valid() {
		return Report{}, errReport
	}
	return r, nil
}

// parseDelays reads a list of milliseconds that is empty or has one for each replica.
func parseDelays(list string, replicas int) (delays []time.Duration, err error) {
	if list == "" {
		return nil, nil
	}
	for word := range strings.SplitSeq(list, ",") {
		ms, err := strconv.ParseUint(word, 10, 32)
		if err != nil {
			return nil, errReport
		}
		delays = append(delays, time.Duration(ms)*time.Millisecond)
	}
	if len(delays) != replicas {
		return nil, errReport
	}
	return delays, nil
}

func (r Report) valid() bool {
	known := slices.Contains([]State{Following, Idle, Waiting, Leading}, r.State)
	stranger := func(run string) bool { return r.Last.Index(run) < 0 }
	return known && isToken(r.Run) && isToken(r.Data) && r.Min >= 0 && r.Offset >= 0 && r.Unprotected >= 0 &&
		!slices.ContainsFunc(r.Silent, stranger) && !slices.ContainsFunc(r.Slow, isNoToken)
}

func isNoToken(text string) bool { return !isToken(text) }
