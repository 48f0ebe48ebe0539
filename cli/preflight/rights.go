package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
)

// right is a part of what a shard's primaryuser needs on another shard.
type right struct {
	// rules grant the right.
	rules string
	// samples are commands for ACL DRYRUN.
	samples []string
	// vital is set if no move succeeds without the right. Otherwise that depends on the data.
	vital bool
}

var (
	syncRight   = right{rules: "+cluster|syncslots", samples: []string{"CLUSTER SYNCSLOTS ACK"}, vital: true}
	searchRight = right{rules: "+@search", samples: []string{"FT._SHARD VERSIONS x", "FT._SHARD MERGE x"}}
	// writeRight covers the commands that rebuild values, and the writes of clients, which a move forwards.
	writeRight = right{rules: "+@write ~*", samples: []string{
		"SET k v", "RPUSH k v", "SADD k v", "ZADD k 1 v", "HMSET k f v", "XADD k 1 f v", "RESTORE k 0 v", "PEXPIREAT k 1",
		"HPEXPIREAT k 1 FIELDS 1 f", "DEL k", "UNLINK k", "INCR k", "HSET k f v", "LPOP k", "JSON.SET k . 1", "BF.LOAD k v",
	}}
)

// MoveRights checks that two shards may send each other what a move of slots takes. Each list of servers begins with
// the primary. It fails if the move cannot succeed.
func MoveRights(source, target []*remote.Node) (f Findings, err error) {
	mutual, forKeys := []right{syncRight}, []right{writeRight}
	databases := databasesInUse(source[0])
	for _, db := range databases {
		r := right{rules: "+select alldbs", samples: []string{"SELECT " + db}}
		if db == "0" {
			r.rules, r.vital = "+select", DatabasesWithKeys(source[0])[0] > 0
		}
		forKeys = append(forKeys, r)
	}
	if indexes, _ := readIndexes(source[0], databases); len(indexes) > 0 { // Compare reports an error.
		mutual = append(mutual, searchRight)
	}
	err = errors.Join(f.checkRights(source[0], target, slices.Concat(mutual, forKeys)),
		f.checkRights(target[0], source, mutual))
	return f, err
}

// checkRights tries the rights of the user as whom caller logs in, on the servers of another shard.
func (f *Findings) checkRights(caller *remote.Node, servers []*remote.Node, rights []right) error {
	user, unchecked := loginOf(caller)
	var rules []string
	var denying []*remote.Node
	example, vital := "", false
	for i := 0; i < len(servers) && unchecked == nil; i++ {
		for _, r := range rights {
			denial, err := r.try(servers[i], user)
			unchecked = cmp.Or(unchecked, err)
			if denial != "" {
				rules, denying = append(rules, strings.Fields(r.rules)...), append(denying, servers[i])
				example = cmp.Or(example, denial)
				vital = vital || r.vital && i == 0
			}
		}
	}
	if unchecked != nil {
		f.note("the rights of primaryuser are not checked: %v", unchecked)
	}
	if rules == nil {
		return nil
	}
	slices.Sort(rules)
	lack := fmt.Errorf("primaryuser lacks rights for a move on %s (%s): run ACL SETUSER %s %s on every shard",
		remote.Addresses(slices.Compact(denying)), example, user, strings.Join(slices.Compact(rules), " "))
	if vital {
		return lack
	}
	f.doubt("%v", lack)
	return nil
}

// loginOf returns the user as whom n acts on other servers.
func loginOf(n *remote.Node) (string, error) {
	c, err := n.Record("CONFIG", "GET", "primaryuser", "primaryauth")
	if c["primaryuser"] == "" || c["primaryauth"] == "" {
		return "default", err
	}
	return c["primaryuser"], nil
}

// try returns why n denies the right to user, or "". Only the first sample has to be a command that n knows.
func (r right) try(n *remote.Node, user string) (denial string, err error) {
	for i, sample := range r.samples {
		v, err := n.Repeatable(append([]string{"ACL", "DRYRUN", user}, strings.Fields(sample)...)...)
		if err != nil && (i == 0 || remote.Refusal(err) == "") {
			return "", err
		}
		if v.Kind == resp.KindBulk {
			return sentinels.Word(v), nil
		}
	}
	return "", nil
}
