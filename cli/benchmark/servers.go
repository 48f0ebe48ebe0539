package benchmark

import (
	"fmt"
	"io"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/frontend/resp"
	"valkey/internal/slot"
)

// server is one of those that the load goes to.
type server struct {
	target  client.Target
	tags    []tag // of a node of a cluster: one for each of its slots
	replica bool
	id      string

	// What it says of its persistence, which decides how fast it is.
	save, appendonly string
	known            bool
}

// tag is what stands in the braces of a key to take it to a slot.
type tag [3]byte

// tagPlace is where it goes in a command.
const tagPlace = "{tag}"

// allTags gives a tag for every slot.
func allTags() []tag {
	const letters = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	tags := make([]tag, slot.Count)
	for i := range len(letters) * len(letters) * len(letters) {
		t := tag{letters[i/len(letters)/len(letters)], letters[i/len(letters)%len(letters)], letters[i%len(letters)]}
		tags[slot.Of(t[:])] = t
	}
	return tags
}

// findServers gives the server of the command line, or the nodes of its cluster that are wanted.
func findServers(set *settings) ([]*server, error) {
	list := []*server{{target: set.target}}
	if set.cluster {
		var err error
		if list, err = findNodes(set); err != nil {
			return nil, err
		}
	}
	for _, s := range list {
		if err := s.askDirectives(); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// readsFrom says which nodes --rfr wants, and what they are called together.
var readsFrom = map[string]struct {
	name                string
	primaries, replicas bool
}{"no": {"primary", true, false}, "yes": {"replica", false, true}, "all": {"cluster", true, true}}

// findNodes asks a node for the cluster's.
func findNodes(set *settings) (list []*server, err error) {
	conn, err := client.Dial(&set.target)
	if err != nil {
		return nil, unreachable(&set.target, err)
	}
	defer conn.Close()
	if err := conn.Greet(&set.target); err != nil {
		return nil, err
	}
	v, err := conn.Do("CLUSTER", "SLOTS")
	if err == nil && v.IsError() {
		err = options.Message("CLUSTER SLOTS ERROR: " + v.Str)
	}
	if err != nil {
		return nil, err
	}
	tags, byAddress := allTags(), map[string]*server{}
	for _, r := range v.Elems { // first slot, last slot, primary, replicas
		for i := 2; i < len(r.Elems); i++ {
			s := nodeOf(set.target, r.Elems[i], i > 2)
			want := readsFrom[set.reads]
			if s == nil || !want.primaries && !s.replica || !want.replicas && s.replica {
				continue
			}
			if known := byAddress[s.target.Address()]; known != nil {
				s = known
			} else {
				byAddress[s.target.Address()] = s
				list = append(list, s)
			}
			if from, to := r.Elems[0].Int, r.Elems[1].Int; from >= 0 && from <= to && to < slot.Count {
				s.tags = append(s.tags, tags[from:to+1]...)
			}
		}
	}
	if len(list) == 0 {
		return nil, options.Message("Invalid cluster: there is no node of the kind that is wanted.")
	}
	return list, nil
}

// nodeOf reads an entry of CLUSTER SLOTS: host, port, id. A node that does not know its host has the one asked.
func nodeOf(asked client.Target, entry resp.Value, replica bool) *server {
	if len(entry.Elems) < 3 {
		return nil
	}
	s := &server{target: asked, replica: replica, id: entry.Elems[2].Str}
	s.target.Socket, s.target.DB = "", 0
	if host := entry.Elems[0].Str; host != "" && host != "?" {
		s.target.Host = host
	}
	s.target.Port = int(entry.Elems[1].Int)
	return s
}

func (s *server) role() string {
	if s.replica {
		return "Replica"
	}
	return "Primary"
}

// announce lists the nodes.
func announce(w io.Writer, set *settings, servers []*server) {
	fmt.Fprintf(w, "Cluster has %d %s nodes:\n\n", len(servers), readsFrom[set.reads].name)
	for i, s := range servers {
		fmt.Fprintf(w, "Node %d(%s): %s %s\n", i, s.role(), s.id, s.target.Address())
	}
	fmt.Fprintln(w)
}

func (s *server) askDirectives() error {
	conn, err := client.Dial(&s.target)
	if err != nil {
		return unreachable(&s.target, err)
	}
	defer conn.Close()
	if err := conn.Greet(&s.target); err != nil {
		return err
	}
	for name, field := range map[string]*string{"save": &s.save, "appendonly": &s.appendonly} {
		v, err := conn.Do("CONFIG", "GET", name)
		if err != nil || len(v.Elems) < 2 {
			return nil //nolint:nilerr // A proxy may hang up on CONFIG, and still serve the load.
		}
		*field = v.Elems[1].Str
	}
	s.known = true
	return nil
}
