package sentinels

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/options"
)

// stragglerMax is how long poll waits for the remaining sentinels once the primary is confirmed. One of them may know
// of a failover that has only just ended.
const stragglerMax = 50 * time.Millisecond

// opinion is one sentinel's answer about the primary's address and epoch.
type opinion struct {
	host  string
	port  int
	epoch int64
	// confirmed is set if the sentinel is in contact with a majority, and so would know of any failover.
	confirmed bool
	// err is why the sentinel named no primary.
	err error
}

// Primary says where the primary is now. It asks all sentinels at once, as the first to answer may be cut off together
// with a former primary.
func (g *Group) Primary() (host string, port int, err error) {
	opinions := g.poll()
	named := slices.DeleteFunc(slices.Clone(opinions), func(o opinion) bool { return o.err != nil })
	if len(named) == 0 {
		return "", 0, opinions[len(opinions)-1].err
	}
	if slices.ContainsFunc(named, func(o opinion) bool { return o.confirmed }) {
		named = slices.DeleteFunc(named, func(o opinion) bool { return !o.confirmed })
	}
	best := slices.MaxFunc(named, func(a, b opinion) int {
		return cmp.Or(cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.votes(opinions), b.votes(opinions)))
	})
	return best.host, best.port, nil
}

var errLate = errors.New("the sentinel has not answered yet")

// poll asks all sentinels at once, and returns their opinions in the order of the list. Once an opinion is confirmed or
// shared by a majority, it waits only stragglerMax for the others.
func (g *Group) poll() []opinion {
	type answer struct {
		index   int
		opinion opinion
	}
	answers := make(chan answer, len(g.addrs))
	for i := range g.addrs {
		go func() { answers <- answer{i, g.ask(g.addrs[i])} }() // The goroutine owns its connection, whose timeouts end it.
	}
	opinions := slices.Repeat([]opinion{{err: errLate}}, len(g.addrs))
	var enough <-chan time.Time
	for range g.addrs {
		select {
		case a := <-answers:
			opinions[a.index] = a.opinion
			if certain := a.opinion.confirmed || 2*a.opinion.votes(opinions) > len(opinions); certain && enough == nil {
				enough = time.After(stragglerMax)
			}
		case <-enough:
			return opinions
		}
	}
	return opinions
}

// votes counts the opinions in all that name the same primary as o.
func (o opinion) votes(all []opinion) (n int) {
	for _, other := range all {
		if other.err == nil && other.host == o.host && other.port == o.port {
			n++
		}
	}
	return n
}

func (g *Group) ask(t client.Target) (o opinion) {
	conn, err := dial(&t)
	if err == nil {
		defer conn.Close()
		o, err = g.opinionOf(conn)
	}
	if err != nil {
		return opinion{err: fmt.Errorf("sentinel %s: %s", t.Address(), client.Explain(err))}
	}
	return o
}

// opinionOf asks one sentinel for its opinion. Only the address is required, so a user whose ACL denies the other
// queries still gets the primary that most sentinels name.
func (g *Group) opinionOf(conn *client.Conn) (opinion, error) {
	name, err := g.primaryName(conn)
	if err != nil {
		return opinion{}, err
	}
	record, _ := conn.Do("SENTINEL", "MASTER", name) // Read the epoch first, so that it is never newer than the address.
	v, err := conn.Do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)
	switch {
	case err != nil:
		return opinion{}, err
	case v.IsError():
		return opinion{}, errors.New(Word(v))
	case len(v.Elems) != 2:
		return opinion{}, fmt.Errorf("no primary is called %q", name)
	}
	status, _ := conn.Do("SENTINEL", "QUORUM", "STATUS") // Valkey's sentinels refuse it.
	return opinion{
		host: v.Elems[0].Str, port: options.Atoi(v.Elems[1].Str), epoch: Fields(record).Int("config-epoch"),
		confirmed: HasMajority(Fields(status), func() ([]Row, error) { return table(conn, "SENTINELS", name) }),
	}, nil
}

// primaryName returns the name given with --primary-name, or else the name of the only watched primary.
func (g *Group) primaryName(conn *client.Conn) (string, error) {
	if g.name != "" {
		return g.name, nil
	}
	primaries, err := ownView(conn, "MASTERS")
	if err != nil {
		return "", err
	}
	names := make([]string, len(primaries))
	for i, p := range primaries {
		names[i] = p["name"]
	}
	if len(names) != 1 {
		return "", fmt.Errorf("there are %d primaries: choose with --primary-name %s", len(names), strings.Join(names, "|"))
	}
	return names[0], nil
}

// HasMajority reports whether a sentinel is in contact with a majority, and so would know of a failover. status is its
// reply to QUORUM STATUS. For a sentinel without a group, such as Valkey's, it checks that most of its peers are
// reachable.
func HasMajority(status Row, peers func() ([]Row, error)) bool {
	if status.Int("voters") > 0 {
		return status["in-contact"] == "yes" && status["behind"] != "yes"
	}
	all, err := peers()
	known := len(all) + 1
	reached := len(slices.DeleteFunc(all, Unreachable)) + 1
	return err == nil && 2*reached > known
}
