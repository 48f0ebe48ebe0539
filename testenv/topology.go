package testenv

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

const slotCount = 16384

// Peer is a node of a cluster, wherever it runs and however it is reached.
type Peer struct {
	Addr    string
	BusPort string // BusPort is empty for the default.
	// Ask sends one command. It returns an error reply as an error.
	Ask func(args ...any) (any, error)
}

// Insist repeats a subcommand of CLUSTER until the node accepts it.
func (p Peer) Insist(ctx context.Context, args ...any) error {
	return Poll(ctx, Patience, func() error {
		if _, err := p.Ask(append([]any{"CLUSTER"}, args...)...); err != nil {
			return fmt.Errorf("CLUSTER %v on %s: %w", args, p.Addr, err)
		}
		return nil
	})
}

// meeting returns the subcommand that introduces another node to this one.
func (p Peer) meeting() []any {
	host, port, _ := net.SplitHostPort(p.Addr)
	if p.BusPort == "" {
		return []any{"MEET", host, port}
	}
	return []any{"MEET", host, port, p.BusPort}
}

// FormCluster joins new nodes into a cluster. The first primaries nodes become primaries and get equal ranges of slots,
// in order. The i-th remaining node replicates primary number i % primaries.
func FormCluster(ctx context.Context, primaries int, nodes []Peer) error {
	for i, n := range nodes {
		steps := [][]any{{"SET-CONFIG-EPOCH", i + 1}}
		if i < primaries {
			steps = append(steps, []any{"ADDSLOTSRANGE", i * slotCount / primaries, (i+1)*slotCount/primaries - 1})
		}
		for _, earlier := range nodes[:i] {
			steps = append(steps, earlier.meeting())
		}
		for _, step := range steps {
			if err := n.Insist(ctx, step...); err != nil {
				return err
			}
		}
	}
	for i, n := range nodes[primaries:] {
		id, err := nodes[i%primaries].Ask("CLUSTER", "MYID")
		if err == nil {
			err = n.Insist(ctx, "REPLICATE", id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Member is a line of CLUSTER NODES.
type Member struct {
	ID string
	// Address is ip:port@busport[,hostname].
	Address string
	// Flags omits the flag "myself".
	Flags []string
	// Primary is the ID of the node's primary, or "-".
	Primary string
	Epoch   string
	// Slots is the node's slot ranges, separated by spaces.
	Slots string
}

// HasSlot reports whether a slot is in the ranges of a line of CLUSTER NODES.
func HasSlot(ranges string, slot int) bool {
	for span := range strings.FieldsSeq(ranges) {
		from, to, isRange := strings.Cut(span, "-")
		if !isRange {
			to = from
		}
		first, err := strconv.Atoi(from)
		if last, _ := strconv.Atoi(to); err == nil && first <= slot && slot <= last {
			return true
		}
	}
	return false
}

// view is a node's reply to CLUSTER NODES.
type view struct {
	self Member
	// members is keyed by node ID.
	members map[string]Member
}

func (p Peer) view() (view, error) {
	reply, err := p.Ask("CLUSTER", "NODES")
	if err != nil {
		return view{}, err
	}
	v := view{members: map[string]Member{}}
	for line := range strings.Lines(fmt.Sprint(reply)) {
		f := strings.Fields(line)
		if len(f) < 8 {
			return view{}, fmt.Errorf("CLUSTER NODES has the line %q", line)
		}
		flags, isSelf := strings.CutPrefix(f[2], "myself,")
		m := Member{
			ID: f[0], Address: f[1], Flags: strings.Split(flags, ","), Primary: f[3], Epoch: f[6],
			Slots: strings.Join(f[8:], " "),
		}
		v.members[m.ID] = m
		if isSelf {
			v.self = m
		}
	}
	return v, nil
}

// servingView returns the node's view, or an error if its cluster state is not ok or its link to its primary is down.
func (p Peer) servingView() (view, error) {
	state, err1 := p.Ask("CLUSTER", "INFO")
	v, err2 := p.view()
	info, err3 := p.Ask("INFO", "replication")
	switch err := errors.Join(err1, err2, err3); {
	case err != nil:
		return v, err
	case !strings.Contains(fmt.Sprint(state), "cluster_state:ok"):
		return v, errors.New("it does not serve")
	case v.self.Primary != "-" && !strings.Contains(fmt.Sprint(info), "master_link_status:up"):
		return v, errors.New("it has no link to its primary")
	}
	return v, nil
}

// Settled checks that the cluster has converged: every node serves, every replica's link is up, and all nodes agree on
// each node's role and slots. It returns each node's own line of CLUSTER NODES, or an error that says what is
// unsettled.
func Settled(nodes []Peer) (selves []Member, err error) {
	views := make([]view, len(nodes))
	for i, n := range nodes {
		if views[i], err = n.servingView(); err != nil {
			return nil, fmt.Errorf("%s: %w", n.Addr, err)
		}
		selves = append(selves, views[i].self)
	}
	for i, n := range nodes {
		for j, own := range selves {
			seen := views[i].members[own.ID]
			// Only a node's own line lists migrating and importing slots, in brackets.
			ownSlots, _, _ := strings.Cut(own.Slots, " [")
			sameRole := seen.Primary == own.Primary && slices.Equal(seen.Flags, own.Flags)
			if i != j && (!sameRole || seen.Slots != ownSlots) {
				return nil, fmt.Errorf("%s sees %v, which sees itself as %v", n.Addr, seen, own)
			}
		}
	}
	return selves, nil
}
