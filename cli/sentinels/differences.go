package sentinels

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"valkey/cli/client"
	"valkey/frontend/resp"
)

// compared are the directives that clients notice when a replica with another value is promoted.
var compared = []string{"maxmemory", "maxmemory-policy", "appendonly", "appendfsync", "save"}

// fleetsAtOnce is how many primaries are compared with their replicas at the same time.
const fleetsAtOnce = 16

// profile is what a server has that a failover does not carry over.
type profile struct {
	info     Row
	settings Row               // the compared directives that it shows, and "modules"
	users    map[string]string // rules by name; nil if it does not show them
	hidden   []string          // what it refuses to show, and why
}

// differences writes where replicas differ from their primaries.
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
		if Unreachable(p) || len(replicas) == 0 {
			continue
		}
		turns <- struct{}{}
		running.Go(func() { // ends within askMax for each server
			defer func() { <-turns }()
			var usersDiffer bool
			if lines[i], usersDiffer = k.group.compare(p, replicas); usersDiffer {
				lines[i], _ = k.group.compare(p, replicas) // a change may have been on its way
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
	if t.User != "" { // the default user may need no password, and see less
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

// Modules names those in a reply to INFO, but for the engine of scripts, which only some versions list.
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

// otherUsers says how a replica's users differ from the primary's, "" if they are not known to. It shows no hash.
func otherUsers(primary, replica *profile) string {
	// Digests compare only under the same key, which a replica gets over its link.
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

// usersShown is how many users a line names.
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

// splitRules separates what decides a login, which all versions word alike, from a user's permissions.
func splitRules(text string) (login, permissions []string) {
	for rule := range strings.FieldsSeq(text) {
		switch {
		case rule == "on", rule == "off", rule == "nopass", rule[0] == '#':
			login = append(login, rule)
		case !strings.HasSuffix(rule, "sanitize-payload"): // comes and goes with the way in which a user was made
			permissions = append(permissions, rule)
		}
	}
	slices.Sort(login)
	return login, permissions
}
