package core

import (
	"slices"

	"valkey/protocol/syncset"
)

// Span says that the data includes the writes of the replication stream named ID, up to offset End.
type Span struct {
	ID  string
	End int64
}

// Data is what is known of the origin of a data set.
type Data struct {
	// Offset is the replication offset.
	Offset int64
	// Histories are the replication histories that the data includes, among them its current one. Data that is about to
	// replace other data also lists the histories that a restore has replaced on purpose.
	Histories []Span

	// Last is the last in-sync set recorded in the data, or zero.
	Last     syncset.Set
	Ancestry syncset.Ancestry

	// The remaining fields matter only for the data that is being replaced.

	// Idle is how many bytes at the end of the stream are known to hold no write.
	Idle int64
	// Empty is true if there is no key and no function.
	Empty bool
	// Damaged is true if the data comes from a file that has failed a check, so its position proves nothing.
	Damaged bool
}

// Reason says why data may hold an acknowledged write that the data replacing it lacks. The values are shown to
// operators as they are.
type Reason string

// The reasons.
const (
	Unloaded Reason = "unloaded" // The server skipped a data file, or the end of one, at startup.
	Damaged  Reason = "damaged"  // The data comes from a damaged or edited file.
	// The data has never had an in-sync set, and shares no known history with the data that replaces it.
	Unrelated Reason = "unrelated"
	// The last writes were made outside strict mode, and the data that replaces them lacks them.
	Unprotected Reason = "unprotected"
	Forced      Reason = "forced" // An operator has forced a failover to other data.
	// The replacing data branched off this data's line of in-sync sets before this data's last write, or never shared that
	// line.
	Diverged Reason = "diverged"
	Newer    Reason = "newer"   // The RDB file was newer than the AOF that a start loaded.
	Foreign  Reason = "foreign" // The RDB file that a save replaced was not the server's own.

	// These two mark a replaced AOF, which is kept only for a time.
	Rewritten Reason = "rewritten"
	Restored  Reason = "restored"
)

// Text returns the reason as a sentence for operators.
func (r Reason) Text() string {
	switch r {
	case Unloaded:
		return "A start left a file, or the end of one, out of the data."
	case Newer:
		return "A start loaded the AOF, although the dump had other data and seemed newer."
	case Foreign:
		return "The server replaced a dump that it had neither loaded nor saved."
	case Rewritten:
		return "A rewrite or a full sync replaced this AOF."
	case Restored:
		return "A restore replaced this AOF."
	case Damaged:
		return "The data came from a damaged or edited file."
	case Unprotected:
		return "The new data lacked writes that were made outside strict mode."
	case Forced:
		return "An operator forced a failover to other data."
	case Diverged:
		return "The new data lacked writes that strict mode may have acknowledged."
	default:
		return "Nothing showed that the new data continued this data."
	}
}

// Verdict is the answer of [Judge]. The zero Verdict means that the data may be destroyed.
type Verdict struct {
	Reason Reason
	// TailBytes is positive if the replacing data includes all of this data's replication stream except that many bytes at
	// the end. It is then enough to set those bytes aside.
	TailBytes int64
}

// Keep reports whether the data must be set aside.
func (v Verdict) Keep() bool { return v.Reason != "" }

// Judge decides whether own may hold an acknowledged write that next lacks. own may be destroyed only with one of two
// proofs: the replication ids show that next has every write of own, or the in-sync sets show that next has every write
// of own that was acknowledged. The current value of min-sync-replicas plays no part.
func Judge(own, next Data) Verdict {
	switch {
	case own.Empty:
		return Verdict{}
	case own.Damaged:
		return Verdict{Reason: Damaged}
	}
	shared, related := Shared(own, next)
	if related && shared >= own.written() {
		return Verdict{}
	}
	var v Verdict
	stake, placed := own.stake()
	switch {
	case placed && next.reaches(stake, own.Ancestry):
		return Verdict{}
	case placed && next.Ancestry.Floor.Above(stake.Set):
		v.Reason = Forced
	case placed:
		v.Reason = Diverged
	case related || !own.Last.Number.IsZero():
		v.Reason = Unprotected
	default:
		v.Reason = Unrelated
	}
	if related {
		v.TailBytes = own.Offset - shared
	}
	return v
}

// Shared is the offset up to which the replication ids prove that two data sets have the same stream.
func Shared(own, next Data) (offset int64, related bool) {
	for _, ours := range own.Histories {
		for _, theirs := range next.Histories {
			if ours.ID == theirs.ID {
				offset, related = max(offset, min(ours.End, theirs.End)), true
			}
		}
	}
	return offset, related
}

// written is the offset at which the last write ends.
func (d Data) written() int64 { return max(d.Offset-d.Idle, 0) }

// stake returns the position of the data's last write, as an in-sync set number and an offset. placed is true only if
// the primary of an in-sync set made that write.
func (d Data) stake() (p syncset.Position, placed bool) {
	p = d.Ancestry.Position(d.Last.Number, d.written())
	if d.Ancestry.HasLeft(d.Last.Number) {
		return p, p.Offset == d.written()
	}
	return p, len(d.Last.Members) > 0
}

// reaches reports whether d has every acknowledged write of another data set, which is at position p and has the
// ancestry other. The in-sync sets that a sentinel group issues under one claim form a chain, in which each primary
// begins with all that was acknowledged before. Unlike [syncset.Ancestry.Includes], reaches does not accept
// Ancestry.Floor as a proof, since an operator's FORCE raises that.
func (d Data) reaches(p syncset.Position, other syncset.Ancestry) bool {
	for _, end := range d.Ancestry.Ends {
		switch {
		case end.Set.Claim() != p.Set.Claim():
		case !end.Older(p):
			return true
		case !slices.Contains(other.Ends, end):
			return false // d stopped following this claim's in-sync sets at end, while the other data went on with them.
		}
	}
	if d.Last.Number == p.Set {
		return len(d.Last.Members) > 0 && d.Offset >= p.Offset
	}
	return d.Last.Number.Claim() == p.Set.Claim() && d.Last.Number.Above(p.Set)
}
