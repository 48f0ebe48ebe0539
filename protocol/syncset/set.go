package syncset

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Number identifies and orders in-sync sets, and the claims by which a group of sentinels gets the right to issue them.
// The zero Number is below all that a group issues.
type Number struct {
	// Round is higher for each later claim (a sentinel group's right to issue in-sync sets).
	Round uint64
	// Group breaks ties between sentinel groups that use the same Round.
	Group uint64
	// Count is 0 for a claim (the right to issue in-sync sets), then 1, 2, ... for the sets issued under it.
	Count uint64
}

// Compare orders by round, then group, then count.
func (n Number) Compare(o Number) int {
	return cmp.Or(cmp.Compare(n.Round, o.Round), cmp.Compare(n.Group, o.Group), cmp.Compare(n.Count, o.Count))
}

// Above reports whether n is higher than o.
func (n Number) Above(o Number) bool { return n.Compare(o) > 0 }

// IsZero reports whether n is the zero Number, which identifies nothing.
func (n Number) IsZero() bool { return n == Number{} }

// Claim is the number of the claim (the right to issue in-sync sets) under which n was issued.
func (n Number) Claim() Number { return Number{Round: n.Round, Group: n.Group} }

// Next is the number of the in-sync set that follows n, with the same Round and Group.
func (n Number) Next() Number { return Number{n.Round, n.Group, n.Count + 1} }

// String is round.group.count, with the group in hexadecimal.
func (n Number) String() string { return fmt.Sprintf("%d.%x.%d", n.Round, n.Group, n.Count) }

// ParseNumber reads what [Number.String] writes.
func ParseNumber(text string) (Number, error) {
	round, rest, _ := strings.Cut(text, ".")
	group, count, _ := strings.Cut(rest, ".")
	var n Number
	n.Round, _ = strconv.ParseUint(round, 10, 64)
	n.Group, _ = strconv.ParseUint(group, 16, 64)
	n.Count, _ = strconv.ParseUint(count, 10, 64)
	if n.String() != text { // The round trip also catches every parse error above.
		return Number{}, errNumber
	}
	return n, nil
}

// Position says how new a server's data is.
type Position struct {
	// Set is the number of the last in-sync set recorded in the data.
	Set Number
	// Offset is the replication offset.
	Offset int64
}

// Compare orders positions by in-sync set number, then by offset.
func (p Position) Compare(o Position) int {
	return cmp.Or(p.Set.Compare(o.Set), cmp.Compare(p.Offset, o.Offset))
}

// Older reports whether p is behind o.
func (p Position) Older(o Position) bool { return p.Compare(o) < 0 }

// String is set@offset.
func (p Position) String() string { return p.Set.String() + "@" + strconv.FormatInt(p.Offset, 10) }

// ParsePosition reads what [Position.String] writes.
func ParsePosition(text string) (Position, error) {
	set, offset, _ := strings.Cut(text, "@")
	var p Position
	p.Set, _ = ParseNumber(set)
	p.Offset, _ = strconv.ParseInt(offset, 10, 64)
	if p.String() != text || p.Offset < 0 { // The round trip also catches every parse error above.
		return Position{}, errPosition
	}
	return p, nil
}

// Member is one server process in an in-sync set.
type Member struct {
	// Address is host:port as the sentinels know it. Servers only display it.
	Address string
	// Run is the run id, which identifies the process.
	Run string
	// Data is the data id, which changes whenever the server may have lost some of its data.
	Data string
	// Since is the number of the in-sync set with which the member joined. The member may be promoted only once that set
	// is recorded in its data; zero imposes no condition. See also [Set.Forced] and [Set.AccountedSince].
	Since Number
}

// Set is an in-sync set: the servers that hold every acknowledged write. Its members are never modified once it is
// issued.
//
// The zero Set is that of data which has never been under strict mode. A Set with a number and no members says that the
// primary left strict mode after the set of that number; but see [Set.IsChoice].
type Set struct {
	Number  Number
	Members []Member // the primary first
}

// Primary returns the in-sync set's primary, or the zero Member if there is none.
func (s Set) Primary() Member {
	if len(s.Members) == 0 {
		return Member{}
	}
	return s.Members[0]
}

// Replicas are the members other than the primary.
func (s Set) Replicas() []Member { return s.Members[min(1, len(s.Members)):] }

// IsOfOne reports whether the set has a primary and no replica, which only sync-serve-alone allows.
func (s Set) IsOfOne() bool { return len(s.Members) == 1 }

// IsOnly reports whether the set's only member has the given data id.
func (s Set) IsOnly(dataID string) bool { return s.IsOfOne() && s.Members[0].Data == dataID }

// Index returns the index in Members of the process with the run id run, or -1.
func (s Set) Index(run string) int {
	return slices.IndexFunc(s.Members, func(m Member) bool { return m.Run == run })
}

// Forced reports whether the in-sync set shows that an operator forced the claim (the right to issue in-sync sets)
// under which it was issued. In the first set of a forced claim, the replicas' Since is the claim's number instead of
// the set's. That is safe for every release, since no set has a number between the two.
func (s Set) Forced() bool {
	return slices.ContainsFunc(s.Replicas(), func(m Member) bool { return m.Since == s.Number.Claim() })
}

// IsChoice reports whether s, as a record in a server's data, says that an operator has chosen that data to go on
// outside strict mode. Such a record has no members, and the number of the forced claim itself.
func (s Set) IsChoice() bool { return len(s.Members) == 0 && s.Number.Count == 0 && !s.Number.IsZero() }

// AccountedSince returns the oldest claim (a group's right to issue in-sync sets) whose writes the group has accounted
// for, or zero. Consider a write made since that claim, in an ancestor of the set's data. If that data lacks the write,
// then it was never acknowledged, or an operator gave it up.
//
// The number is stored in the primary's Since. It is below the last set recorded in the primary's data, so every
// release still finds the primary electable, as it does with zero.
func (s Set) AccountedSince() Number { return s.Primary().Since }

// Equal reports whether two sets have the same number and members.
func (s Set) Equal(o Set) bool { return s.Number == o.Number && slices.Equal(s.Members, o.Members) }

// Check returns an error unless [ParseSet] would accept the in-sync set's text form.
func (s Set) Check() error {
	if len(s.Members) > MembersMax {
		return errMembers
	}
	for i, m := range s.Members {
		if !isToken(m.Address) || !isToken(m.Run) || !isToken(m.Data) {
			return errMember
		}
		if s.Index(m.Run) != i {
			return errTwice
		}
	}
	return nil
}

// String is the number, then ";address,run,data,since" for each member.
func (s Set) String() string {
	parts := []string{s.Number.String()}
	for _, m := range s.Members {
		parts = append(parts, m.Address+","+m.Run+","+m.Data+","+m.Since.String())
	}
	return strings.Join(parts, ";")
}

// ParseSet reads what [Set.String] writes.
func ParseSet(text string) (Set, error) {
	parts := strings.SplitN(text, ";", MembersMax+2)
	number, err := ParseNumber(parts[0])
	if err != nil {
		return Set{}, err
	}
	if len(parts) > 1+MembersMax {
		return Set{}, errMembers
	}
	s := Set{Number: number}
	for _, part := range parts[1:] {
		f := strings.SplitN(part, ",", 4)
		if len(f) != 4 {
			return Set{}, errMember
		}
		since, err := ParseNumber(f[3])
		if err != nil {
			return Set{}, err
		}
		s.Members = append(s.Members, Member{Address: f[0], Run: f[1], Data: f[2], Since: since})
	}
	if err := s.Check(); err != nil {
		return Set{}, err
	}
	return s, nil
}

// IsID reports whether text can be a run id or a data id.
func IsID(text string) bool { return isToken(text) }

// isToken reports whether text can be a field of a text form: non-empty, printable ASCII without separators, and not
// too long.
func isToken(text string) bool {
	unfit := func(r rune) bool { return r <= ' ' || r > '~' || r == ',' || r == ';' }
	return text != "" && len(text) <= tokenBytesMax && !strings.ContainsFunc(text, unfit)
}
