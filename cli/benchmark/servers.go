package benchmark

import (
	"fmt"
	"io"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/frontend/resp"
	"valkey/internal/slot"
)

// server is a server or cluster node that receives load.
type server struct {
	target client.Target
	// tags holds, in cluster mode, one hash tag for each slot that the node serves.
	tags    []tag
	replica bool
	id      string

	// save and appendonly are the server's persistence settings, which the report shows because they affect its speed.
	// known is false if CONFIG GET did not return them.
	save, appendonly string
	known            bool
}

// tag is a hash tag: the text between the braces of a key, which determines its slot.
type tag [3]byte

// tagPlace is the placeholder for a hash tag in a command.
const tagPlace = "{tag}"

// allTags returns a hash tag for every slot, indexed by slot.
func allTags() []tag {
	const letters = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	tags := make([]tag, slot.Count)
	for i := range len(letters) * len(letters) * len(letters) {
		t := tag{letters[i/len(letters)/len(letters)], letters[i/len(letters)%len(letters)], letters[i%len(letters)]}
		tags[slot.Of(t[:])] = t
	}
	return tags
}

// findServers returns the server named on the command line or, with --cluster, the nodes that --rfr selects.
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

// readsFrom maps each value of --rfr to the roles that it selects, and to the name for those nodes in the output.
var readsFrom = map[string]struct {
	name                string
	primaries, replicas bool
}{"no": {"primary", true, false}, "yes": {"replica", false, true}, "all": {"cluster", true, true}}

// findNodes returns the nodes that --rfr selects, from the target's CLUSTER SLOTS.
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
	for _, r := range v.Elems { // Each r holds the first slot, the last slot, the primary, and then the replicas.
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

// nodeOf parses a node entry of CLUSTER SLOTS: host, port, id. An empty or unknown host means the host of asked.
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

// announce prints the cluster nodes that will receive load.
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
