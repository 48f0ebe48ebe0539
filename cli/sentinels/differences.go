package sentinels

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"valkey/cli/client"
	"valkey/frontend/resp"
	"valkey/protocol/outlook"
)

// compared lists the directives in which a replica should match its primary, because clients would notice a difference
// after a failover.
var compared = []string{
	"maxmemory", "maxmemory-policy", "appendonly", "appendfsync", "save", outlook.EvictableDatabases,
}

// fleetsAtOnce is how many primaries are compared with their replicas at the same time.
const fleetsAtOnce = 16

// profile holds a server's local configuration (settings, modules, users), which a failover does not carry over to its
// successor.
type profile struct {
	info Row
	// settings holds the compared directives that the server reveals, plus the list of its modules under "modules".
	settings Row
	// users holds the ACL rules by user name, or is nil if the server refuses ACL LIST.
	users map[string]string
	// hidden has a message for each kind of configuration, such as the ACL users, that the server refuses to show.
	hidden []string
}

// differences reports how each replica differs from its primary in settings, modules or users.
func (k *knowledge) differences(w io.Writer, primaries []Row) error {
	lines, turns := make([][]string, len(primaries)), make(chan struct{}, fleetsAtOnce)
	var running sync.WaitGroup
	defer running.Wait()
	for i, p := range primaries {
		replicas, err := ownView(k.conn, "REPLICAS", p["name"])
		if err != nil {
			return err
		}
		replicas = slices.DeleteFunc(replicas, Unreachable)
		if Unreachable(p) || len(replicas) == 0 || FollowsOld(p) { // cut-over compares the old server.
			continue
		}
		turns <- struct{}{}
		running.Go(func() { // The goroutine ends within askMax per request.
			defer func() { <-turns }()
			var usersDiffer bool
			if lines[i], usersDiffer = k.group.compare(p, replicas); usersDiffer {
				lines[i], _ = k.group.compare(p, replicas) // Retry once, as an ACL change may have been in transit.
			}
		})
	}
	running.Wait()
	for i, p := range primaries {
		for _, line := range lines[i] {
			fmt.Fprintf(w, "%s: %s\n", p["name"], line)
		}
	}
	return nil
}

func (g *Group) compare(primary Row, replicas []Row) (lines []string, usersDiffer bool) {
	p, err := g.profile(primary)
	if err != nil {
		return []string{"the servers are not compared: " + primary.Addr() + ": " + client.Explain(err)}, false
	}
	lines = p.hidden
	for _, replica := range replicas {
		r, err := g.profile(replica)
		if err != nil {
			lines = append(lines, "replica "+replica.Addr()+" is not compared: "+client.Explain(err))
			continue
		}
		if len(p.hidden) == 0 {
			lines = append(lines, r.hidden...)
		}
		for _, name := range slices.Sorted(maps.Keys(p.settings)) {
			if value, shown := r.settings[name]; shown && value != p.settings[name] {
				lines = append(lines, fmt.Sprintf("replica %s differs in %s: %q, and the primary has %q", replica.Addr(),
					name, value, p.settings[name]))
			}
		}
		if text := otherUsers(p, r); text != "" {
			lines, usersDiffer = append(lines, "replica "+replica.Addr()+" differs in users: "+text), true
		}
	}
	return lines, usersDiffer
}

func (g *Group) profile(server Row) (*profile, error) {
	t := g.Server(server)
	conn, err := dial(&t)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	// Log in even if the server does not demand it: a default user without a password may lack the rights for the queries
	// below.
	if t.User != "" {
		if err := conn.Greet(&t); err != nil {
			return nil, err
		}
	}
	var replies [3]resp.Value
	for i, command := range [][]string{
		{"INFO", "server", "replication", "modules"}, append([]string{"CONFIG", "GET"}, compared...), {"ACL", "LIST"},
	} {
		if replies[i], err = conn.Do(command...); err != nil {
			return nil, err
		}
	}
	info := replies[0]
	config := replies[1]
	users := replies[2]
	if info.IsError() {
		return nil, errors.New(Word(info))
	}
	p := &profile{info: Info(info), settings: Fields(config)}
	p.settings["modules"] = Modules(info)
	if config.IsError() {
		p.hidden = append(p.hidden, "the settings of "+server.Addr()+" are not compared: "+Word(config))
	} else { // A release that lacks this directive does differ from one that uses it.
		p.settings[outlook.EvictableDatabases] = cmp.Or(p.settings[outlook.EvictableDatabases], outlook.AllDatabases)
	}
	if users.IsError() && p.info["acl_digest"] == "" {
		p.hidden = append(p.hidden, "the users of "+server.Addr()+" are not compared: "+Word(users))
	}
	if !users.IsError() {
		p.users = map[string]string{}
	}
	for _, line := range users.Elems {
		keyword, rest, _ := strings.Cut(Word(line), " ")
		name, rules, _ := strings.Cut(rest, " ")
		if keyword == "role" {
			name = "role " + name
		}
		p.users[name] = rules
	}
	return p, nil
}

// Modules returns the sorted names of the modules in an INFO reply. It omits the Lua engine, which only some versions
// list.
func Modules(info resp.Value) string {
	var names []string
	for line := range strings.Lines(info.Str) {
		if rest, ok := strings.CutPrefix(line, "module:name="); ok {
			if name, _, _ := strings.Cut(rest, ","); name != "lua" {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// otherUsers describes how a replica's users differ from the primary's, or returns "" if no difference is known. It
// never shows a password hash.
func otherUsers(primary, replica *profile) string {
	// ACL digests are comparable only if made with the same key, which a replica receives over its replication link.
	key, digest, hasDigest := strings.Cut(primary.info["acl_digest"], "-")
	replicaKey, replicaDigest, replicaHasDigest := strings.Cut(replica.info["acl_digest"], "-")
	sameWording := hasDigest == replicaHasDigest && primary.info["valkey_version"] == replica.info["valkey_version"] &&
		primary.info["redis_version"] == replica.info["redis_version"]
	var found []string
	if primary.users != nil && replica.users != nil {
		found = compareUsers(primary.users, replica.users, sameWording)
	}
	if len(found) == 0 && hasDigest && replicaHasDigest && key == replicaKey && digest != replicaDigest {
		return "compare ACL LIST"
	}
	if len(found) > usersShown {
		found = append(found[:usersShown], fmt.Sprintf("and %d more", len(found)-usersShown))
	}
	return strings.Join(found, ", ")
}

// usersShown is the most users that one line lists.
const usersShown = 5

func compareUsers(primary, replica map[string]string, sameWording bool) (found []string) {
	for _, name := range slices.Sorted(maps.Keys(primary)) {
		login, rules := splitRules(primary[name])
		replicaLogin, replicaRules := splitRules(replica[name])
		switch _, exists := replica[name]; {
		case !exists:
			found = append(found, name+" is missing")
		case !slices.Equal(login, replicaLogin):
			found = append(found, name+" has other passwords or is switched off on one")
		case sameWording && !slices.Equal(rules, replicaRules):
			found = append(found, name+" has other rules")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(replica)) {
		if _, exists := primary[name]; !exists {
			found = append(found, name+" is not on the primary")
		}
	}
	return found
}

// splitRules splits a user's ACL rules into login rules (on, off, passwords), which all versions print alike, and
// permissions.
func splitRules(text string) (login, permissions []string) {
	for rule := range strings.FieldsSeq(text) {
		switch {
		case rule == "on", rule == "off", rule == "nopass", rule[0] == '#':
			login = append(login, rule)
		case !strings.HasSuffix(rule, "sanitize-payload"): // This flag depends on how the user was created.
			permissions = append(permissions, rule)
		}
	}
	slices.Sort(login)
	return login, permissions
}
