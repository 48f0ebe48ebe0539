package core

import (
	"fmt"
	"strconv"
	"time"
)

// Machine is the state machine that the log drives. Calls come from one goroutine, in the order of the log.
type Machine interface {
	// Apply executes one entry. It must depend on nothing but the machine's state and the entry, since every member
	// does the same; the result goes to the proposer, if it still waits on this member.
	Apply(e Entry) any
	// Snapshot gives the whole state, from which Restore builds the same elsewhere.
	Snapshot() []byte
	// Restore replaces the state. With an error nothing has changed; nil is the state of a machine that is new.
	Restore(data []byte) error
}

// Yielder is a Machine whose group may give way to another.
type Yielder interface {
	// Show says what other groups may know of this one, in few bytes.
	Show() []byte
	// Yields reports whether a group in this state gives way to one that shows that; first says that of two that are equal
	// the other one stays. Like Apply it depends on nothing but the state and its arguments. Of two groups whatever states
	// they have, one at most may give way to the other, and the one that stays must not change into the one that would.
	Yields(shown []byte, first bool) bool
}

// Entry is one agreed decision.
type Entry struct {
	Index uint64    // position in the log; it grows, with gaps
	At    time.Time // the proposer's wall clock: the only clock that a machine may look at
	By    string    // the proposer's myid
	Data  []byte    // not to be changed, nor kept beyond the call
}

// GroupID names a group. It is drawn at random once, by the one who proposes the group; 0 is no group.
type GroupID uint64

// String gives the form that people and the wire see: 16 hexadecimal digits, or nothing for no group.
func (g GroupID) String() string {
	if g == 0 {
		return ""
	}
	return fmt.Sprintf("%016x", uint64(g))
}

// ParseGroupID reads what String gives.
func ParseGroupID(s string) (GroupID, error) {
	if s == "" {
		return 0, nil
	}
	if len(s) != 16 {
		return 0, fmt.Errorf("quorum: group id %q: want 16 hexadecimal digits", s)
	}
	n, err := strconv.ParseUint(s, 16, 64)
	if err != nil {
		return 0, fmt.Errorf("quorum: group id %q: %w", s, err)
	}
	return GroupID(n), nil
}

// Peer is another sentinel as discovery shows it.
type Peer struct {
	ID    string  // its myid; empty in a static list that knows addresses only
	Addr  string  // host:port of its own port, as announced
	Group GroupID // the group that it says it belongs to, 0 if it says nothing
}

// Status is what a member knows of its group now.
type Status struct {
	Group     GroupID
	Leader    string // the leader's myid, "" if none is known
	Term      uint64
	Commit    uint64
	Applied   uint64
	Voters    int
	Learners  int
	Formed    bool    // this member holds the group's state; before, it may only have pledged itself to the group
	Changing  bool    // votes change hands: until it is done a majority of the old ones has to be there, too
	Steady    bool    // all votes are cast by members that are there, and none changes hands: one may be replaced
	Voter     bool    // this member's vote counts
	Needed    bool    // the group has no majority without it
	Leading   bool    // this member is the leader
	InContact bool    // the leader was heard within the election timeout; as leader, a majority of the voters was
	Pledged   bool    // this member has pledged itself to Group, which is not formed as far as it knows
	Need      int     // how many pledges a group would need to be formed, at least, by what this member has seen
	Known     int     // how many sentinels it has seen that may belong, itself included
	Foreign   GroupID // another formed group that this member sees; 0 if none
	Removed   bool    // an operator has removed this member; it joins again when its process starts anew
	Halted    bool    // its log holds what this version cannot read: it takes no part any more
	Secret    bool    // every linked peer has proved that it knows a secret
	Unwelcome bool    // learners get no votes, as strangers would have a majority and there is no secret
	Successor bool    // Group is in the place of another, and has several votes
	Disk      Disk    // how this member's own disk keeps up
	Refounded bool    // this process has made Group by itself, in the place of one whose majority was lost
}

// Disk says how a member's disk keeps up.
type Disk uint8

// The states of a disk, from good to bad.
const (
	DiskOK    Disk = iota
	DiskSlow       // a sync takes more than half a second: decisions come, each later by a sync or two
	DiskStuck      // a write has not ended for ten seconds: this member neither votes nor leads
)

// Member is one of the group.
type Member struct {
	ID      string        // its myid
	Raft    uint64        // its identity in the log: random, never used again once it is gone
	Addr    string        // where it was last seen
	Voter   bool          // or a learner, which follows and has no vote
	Leading bool          // it is the leader
	Leaving bool          // its removal is agreed and under way
	Match   uint64        // up to where it has the log, as the leader knows; 0 elsewhere
	Silent  time.Duration // since it was last heard by this member; 0 for itself
}
