package syncset

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// State is a server's role with respect to in-sync sets.
type State string

// The states of a server.
const (
	Following State = "following" // a replica
	Idle      State = "idle"      // a primary without an in-sync set; in strict mode it serves nothing
	Waiting   State = "waiting"   // told to lead an in-sync set once the lease that it has granted expires
	Leading   State = "leading"   // the primary of the last in-sync set in its data
)

// Report is a server's answer to a sentinel's strict-mode [Order], taken after the order had its effect.
type Report struct {
	// Run is the run id, which identifies the process.
	Run string
	// Data is the data id, which changes whenever the server may have lost some of its data.
	Data string
	// Min is min-sync-replicas. With 0 the server leads no in-sync set.
	Min   int
	State State
	// Pledge is the number of the highest claim that this process has accepted. A claim is a sentinel group's request that
	// the servers accept in-sync sets from no earlier group.
	Pledge Number
	// Last is the last in-sync set recorded in the server's data.
	Last Set
	// Offset is the server's replication offset.
	Offset int64
	// Next is the number of the in-sync set that the server will lead, while State is Waiting.
	Next Number
	// Leased says that the server is Leading and every member of its in-sync set has renewed its lease within the last
	// [Lease], so it serves clients or is about to.
	Leased bool
	// Silent lists, while State is Leading, the run ids of the in-sync replicas that have disconnected or been silent for
	// a [Lease], or for nearly [Order.Silence] if that is less.
	Silent []string

	// HasAncestry is false if the server runs an older release, which reports neither Ancestry nor Stake and does not know
	// the [Renew] order.
	HasAncestry bool
	Ancestry    Ancestry
	// Stake is the position that the source of a full sync must have passed through, so that this server loses no writes
	// by it. It is zero if the server has no writes to protect.
	Stake Position

	// Damaged is set if the server's data has failed an integrity check, and therefore has no Position. The field Noted
	// then has the position of the last write according to the damaged file, or zero. It can make a sentinel wait, but
	// proves nothing.
	Damaged bool
	Noted   Position

	// Unprotected is the offset at which the last write ends, if that write was made after the data left strict mode, and
	// otherwise 0.
	Unprotected int64

	// Absence is zero unless Last is a choice.
	Absence Absence
	// WroteMs is a Unix time shortly before this process got the last write of a client, or 0 if that is not known.
	WroteMs int64
	// Expiries is how many bytes before Stake are known to hold no write of a client.
	Expiries int64

	// Stopped is set while the data id (see Data) is the one that the server saved at a clean shutdown. The data is then
	// exactly what the server had when it stopped, and not an earlier snapshot.
	Stopped bool

	// Pristine is set if the process started without keys and has had none since, unlike one that was flushed. Older
	// releases never set it.
	// Under an in-sync set, it is also set if the data is empty and its stream has never held a write.
	Pristine bool

	// Detached is set while the replica stays away from its primary on the order [Detach]. Releases up to 0.7.0 never set
	// it, and do not know [Attach].
	Detached bool

	// Yields says that the server's release is new enough to understand the [Yield] order.
	Yields bool

	// TakesChoice says that the server's release is new enough to understand the [Choose] order.
	TakesChoice bool

	// TakesHints says that the server's release is new enough to understand [Order.Hint], a suggested lease length.
	TakesHints bool

	// TakesSilence says that the server's release is new enough to understand [Order.Silence].
	TakesSilence bool

	// TakesAdvice says that the server's release is new enough to understand [Order.Advice].
	TakesAdvice bool

	// ServesAlone is sync-serve-alone: the server would lead an in-sync set without replicas.
	ServesAlone bool

	// Delays holds the recent acknowledgement delay of each of Last.Replicas, in whole milliseconds, while State is
	// Leading. It is empty until all are measured, and in reports from older releases.
	Delays []time.Duration

	// Slow lists, while State is Leading, the run ids of the replicas whose acknowledgement delay has stayed above
	// [SlowAbove], whether or not they are in the in-sync set, and of the members that trail the others by nearly
	// [Order.Silence].
	Slow []string
}

// A replica is slow if its acknowledgements take longer than both SlowDelay and slowFactor times the fastest member's
// delay.
const (
	SlowDelay  = 50 * time.Millisecond
	slowFactor = 4
)

// SlowAbove returns the delay above which a replica is slow, given the fastest member's delay.
func SlowAbove(fastest time.Duration) time.Duration { return max(SlowDelay, slowFactor*fastest) }

// Position returns how far the server's data has advanced, for comparison with other servers.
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
	if r.Absence != (Absence{}) {
		text += " absence=" + r.Absence.String()
	}
	if r.WroteMs != 0 {
		text += " wrote=" + strconv.FormatInt(r.WroteMs, 10)
	}
	if r.Expiries != 0 {
		text += " expiries=" + strconv.FormatInt(r.Expiries, 10)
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
	if r.TakesChoice {
		text += " choice=true"
	}
	if r.TakesSilence {
		text += " silence=true"
	}
	if r.TakesAdvice {
		text += " advice=true"
	}
	if r.Pristine {
		text += " pristine=true"
	}
	if r.Detached {
		text += " detached=true"
	}
	if r.ServesAlone {
		text += " alone=true"
	}
	// A replica outside the in-sync set chooses its own run id, so drop any that would make the report unparsable.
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
		TakesHints: f["hints"] == "true", TakesChoice: f["choice"] == "true", Pristine: f["pristine"] == "true",
		TakesSilence: f["silence"] == "true", TakesAdvice: f["advice"] == "true", Detached: f["detached"] == "true",
		ServesAlone: f["alone"] == "true",
	}
	var errs [14]error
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
	if f["absence"] != "" {
		r.Absence, errs[11] = parseAbsence(f["absence"])
	}
	if f["wrote"] != "" {
		r.WroteMs, errs[12] = strconv.ParseInt(f["wrote"], 10, 64)
	}
	if f["expiries"] != "" {
		r.Expiries, errs[13] = strconv.ParseInt(f["expiries"], 10, 64)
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
