package ha

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/protocol/syncset"
	"valkey/testenv"
	"valkey/testenv/traffic"
)

const (
	// askMax is how long a node may take to answer a question.
	askMax = 10 * time.Second
	// awaitMax is how long a fleet or cluster may take to recover, or to move slots.
	awaitMax = 2 * testenv.Patience
)

// Ask sends a node one command over a new connection. It returns an error reply as an error.
func Ask(n *Node, limit time.Duration, args ...any) (any, error) {
	c, err := n.Dial(limit)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Ask(limit, args...)
}

// Dial connects to a node, and logs in if the node has a User.
func (n *Node) Dial(limit time.Duration) (*testenv.Client, error) {
	dialer := n.Dialer
	if dialer == nil {
		dialer = testenv.Direct
	}
	c, err := dialer.Connect(n.Addr, limit)
	if err != nil || n.User == "" {
		return c, err
	}
	if _, err := traffic.Exchange(c, limit, []any{"AUTH", n.User, n.Password}); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Primary returns the server that a sentinel names as the primary.
func (f *Fleet) Primary(sentinel *Node, limit time.Duration) (*Node, error) {
	v, err := Ask(sentinel, limit, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", f.Name())
	if err != nil {
		return nil, err
	}
	words, ok := v.([]any)
	if !ok || len(words) != 2 {
		return nil, fmt.Errorf("ha: %s answers %v", sentinel.Name, v)
	}
	addr := net.JoinHostPort(fmt.Sprint(words[0]), fmt.Sprint(words[1]))
	i := slices.IndexFunc(f.Servers, func(n *Node) bool { return n.Addr == addr })
	if i < 0 {
		return nil, fmt.Errorf("ha: %s names %s", sentinel.Name, addr)
	}
	return f.Servers[i], nil
}

// Info returns the fields of a node's INFO for the given sections, or for the default sections.
func Info(n *Node, sections ...any) (map[string]string, error) {
	v, err := Ask(n, askMax, append([]any{"INFO"}, sections...)...)
	if err != nil {
		return nil, err
	}
	fields := map[string]string{}
	for line := range strings.Lines(fmt.Sprint(v)) {
		if name, value, found := strings.Cut(strings.TrimSpace(line), ":"); found {
			fields[name] = value
		}
	}
	return fields, nil
}

// Record converts a reply of alternating names and values to a map.
func Record(v any) map[string]string {
	words, _ := v.([]any)
	fields := map[string]string{}
	for i := 0; i+1 < len(words); i += 2 {
		fields[fmt.Sprint(words[i])] = fmt.Sprint(words[i+1])
	}
	return fields
}

// Healthy returns the primary that all nodes agree on, or an error that says why the fleet is not healthy yet.
func (f *Fleet) Healthy() (*Node, error) {
	var primary *Node
	for _, s := range f.Sentinels {
		seen, err := f.Primary(s, askMax)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.Name, err)
		}
		if primary != nil && seen != primary {
			return nil, errors.New("sentinels name different primaries")
		}
		primary = seen
		if err := f.content(s); err != nil {
			return nil, fmt.Errorf("%s: %w", s.Name, err)
		}
	}
	for _, n := range f.Servers {
		info, err := Info(n, "replication")
		switch {
		case err != nil:
			return nil, fmt.Errorf("%s: %w", n.Name, err)
		case n == primary && info["role"] != "master":
			return nil, fmt.Errorf("%s is to be the primary and is not", n.Name)
		case n != primary && !follows(info, primary):
			return nil, fmt.Errorf("%s does not follow %s", n.Name, primary.Name)
		}
	}
	if f.Options.Strict {
		if err := f.inSync(primary); err != nil {
			return nil, err
		}
	}
	return primary, nil
}

func follows(info map[string]string, primary *Node) bool {
	return info["master_link_status"] == "up" && net.JoinHostPort(info["master_host"], info["master_port"]) == primary.Addr
}

// inSync returns an error unless the primary holds its lease, and every server is in its in-sync set and has received
// that set's record.
func (f *Fleet) inSync(primary *Node) error {
	led, err := report(primary)
	if err != nil {
		return err
	}
	if !led.Leased || len(led.Silent) > 0 {
		return fmt.Errorf("%s holds no lease from every member: %v", primary.Name, led)
	}
	for _, n := range f.Servers {
		r, err := report(n)
		if err != nil {
			return err
		}
		if led.Last.Index(r.Run) < 0 || r.Last.Number != led.Last.Number {
			return fmt.Errorf("%s is not in the set %v", n.Name, led.Last.Number)
		}
	}
	return nil
}

func report(server *Node) (syncset.Report, error) {
	words := syncset.Order{Verb: syncset.Ask}.Command()
	v, err := Ask(server, askMax, words[0], words[1], words[2])
	if err != nil {
		return syncset.Report{}, fmt.Errorf("%s: %w", server.Name, err)
	}
	return syncset.ParseReport(fmt.Sprint(v))
}

// content returns an error unless sentinel s sees the whole fleet as up and connected, and its CKQUORUM succeeds.
func (f *Fleet) content(s *Node) error {
	v, err := Ask(s, askMax, "SENTINEL", "MASTER", f.Name())
	if err != nil {
		return err
	}
	m := Record(v)
	replicas, others := strconv.Itoa(f.Options.serverCount()-1), strconv.Itoa(f.Options.size()-1)
	if m["flags"] != "master" || m["num-slaves"] != replicas || m["num-other-sentinels"] != others {
		return fmt.Errorf("primary %s, %s replicas, %s other sentinels",
			m["flags"], m["num-slaves"], m["num-other-sentinels"])
	}
	for _, what := range []string{"REPLICAS", "SENTINELS"} {
		v, err := Ask(s, askMax, "SENTINEL", what, f.Name())
		if err != nil {
			return err
		}
		list, _ := v.([]any)
		for _, one := range list {
			r := Record(one)
			for _, bad := range []string{"s_down", "o_down", "disconnected"} {
				if slices.Contains(strings.Split(r["flags"], ","), bad) {
					return fmt.Errorf("%s is %s", r["name"], r["flags"])
				}
			}
		}
	}
	_, err = Ask(s, askMax, "SENTINEL", "CKQUORUM", f.Name())
	return err
}

// AwaitHealthy waits until the fleet is healthy, and returns the primary.
func (f *Fleet) AwaitHealthy(ctx context.Context) (primary *Node, err error) {
	err = testenv.Poll(ctx, awaitMax, func() error {
		primary, err = f.Healthy()
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("ha: the fleet did not become whole: %w (logs in %s)%s", err, f.Dir, f.lastWords())
	}
	return primary, nil
}

// AwaitReplicas waits until a new fleet's replicas have connected to its first server. Sentinels that start afterwards
// then find them in their first INFO, rather than one INFO period later.
func (f *Fleet) AwaitReplicas(ctx context.Context) error {
	return testenv.Poll(ctx, awaitMax, func() error {
		info, err := Info(f.Servers[0], "replication")
		if err == nil && info["connected_slaves"] != strconv.Itoa(len(f.Servers)-1) {
			return errors.New("ha: a replica has not connected")
		}
		return err
	})
}

// SetDownAfter is SetTimeout for down-after.
func (f *Fleet) SetDownAfter(ctx context.Context, d time.Duration) error {
	return f.SetTimeout(ctx, "down-after-milliseconds", d)
}

// SetTimeout changes an option on every sentinel, except those that this program started and that have since exited.
func (f *Fleet) SetTimeout(ctx context.Context, option string, d time.Duration) error {
	return testenv.Poll(ctx, awaitMax, func() error {
		for _, s := range f.Sentinels {
			if s.process != nil && !s.process.Running() {
				continue
			}
			_, err := Ask(s, askMax, "SENTINEL", "SET", f.Name(), option, d.Milliseconds())
			if err != nil {
				return fmt.Errorf("ha: set %s on %s: %w", option, s.Name, err)
			}
		}
		return nil
	})
}

// lastWords returns a line for each node that was started and has ended, with the last line of its log.
func (f *Fleet) lastWords() string {
	var text strings.Builder
	for _, n := range f.All() {
		if n.PID == 0 || f.Alive(n) {
			continue
		}
		data, _ := os.ReadFile(f.Log(n)) // A node may end before it has a log.
		log := strings.TrimSpace(string(data))
		fmt.Fprintf(&text, "\n%s has ended: %s", n.Name, log[strings.LastIndexByte(log, '\n')+1:])
	}
	return text.String()
}

// Leader returns the sentinel that leads the group, and false if no sentinel names a leader.
func (f *Fleet) Leader() (*Node, bool) {
	for _, s := range f.Sentinels {
		v, err := Ask(s, askMax, "SENTINEL", "QUORUM", "STATUS")
		if err != nil {
			continue
		}
		want := Record(v)["leader-id"]
		for _, n := range f.Sentinels {
			if id, err := Ask(n, askMax, "SENTINEL", "MYID"); err == nil && id == want {
				return n, true
			}
		}
	}
	return nil, false
}
