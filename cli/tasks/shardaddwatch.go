package tasks

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

// copiedOptions are the sentinel options that a new shard copies from the model shard. Each has the same name in a
// primary's record and in SENTINEL SET.
var copiedOptions = []string{
	"quorum", "down-after-milliseconds", "failover-timeout", "parallel-syncs", "max-lag-bytes", "crash-after-milliseconds",
	"recover-within-milliseconds",
}

// watch is the part of shard add that makes the sentinels monitor the new shard.
type watch struct {
	*addition
	// missing lists the sentinels that do not watch the shard yet.
	missing []*remote.Node
	// outsider lists the sentinels that have never had a reply from the shard, and so may lack its login. It includes
	// those in w.missing.
	outsider []*remote.Node
	// login holds the SENTINEL SET arguments for auth-user and auth-pass, where needed.
	login []string
}

func (t *addition) newWatch(p *plan) (*watch, error) {
	var like *fleet
	if t.model != nil {
		like = t.model.fleet
	}
	if err := t.dir.leaveOutSilentSentinels(p, like, "run this task again"); err != nil {
		return nil, err
	}
	w := &watch{addition: t}
	for _, s := range t.dir.presentSentinels() {
		v, err := local(s, "MASTER", t.name)
		switch {
		case notWatched(err):
			w.missing = append(w.missing, s)
		case err != nil:
			return nil, err
		}
		if sentinels.Fields(v)["runid"] == "" {
			w.outsider = append(w.outsider, s)
		}
	}
	if len(w.outsider) == 0 {
		return w, nil
	}
	if like == nil {
		p.note("the sentinels watch it with their default timings, which later shards copy: change them with SENTINEL SET")
	} else if like.record["notification-script"]+like.record["client-reconfig-script"] != "" {
		p.note("the sentinels' scripts for %s are not copied: add them to each sentinel's file", like.name)
	}
	if err := remote.Each(w.missing, w.checkHost); err != nil {
		return nil, err
	}
	return w, w.findLogin()
}

func (w *watch) checkHost(s *remote.Node) error {
	host := w.primary.Target.Host
	if _, err := netip.ParseAddr(host); err == nil {
		return nil
	}
	config, err := s.Record("SENTINEL", "CONFIG", "GET", "resolve-hostnames")
	if err == nil && config["resolve-hostnames"] == "no" {
		return fmt.Errorf("%s takes no host name such as %s: give IP addresses, or run SENTINEL CONFIG SET "+
			"resolve-hostnames yes on each sentinel", s, host)
	}
	return err
}

// findLogin decides how the sentinels log in to the shard. Sentinels do not reveal their auth-pass, so by default they
// get the task's own login. If they use a different user for the other shards, they get that user, and its password
// must be supplied.
func (w *watch) findLogin() error {
	password, err := readPassword(w.opts.authPassFile, "VALKEYCLI_AUTH_PASS")
	if err != nil {
		return err
	}
	own := cmp.Or(w.primary.Target.User, "default")
	user := cmp.Or(w.opts.authUser, w.userAtModel(), own)
	if password == "" && user == own && w.primary.LoggedIn {
		password = w.primary.Target.Password
	}
	if user != "default" {
		w.login = append(w.login, "auth-user", user)
	}
	if password != "" {
		w.login = append(w.login, "auth-pass", password)
		w.ui.Checked("the sentinels can log in as the user %s", user)
	}
	return remote.Each(w.listed, func(n *remote.Node) error { return tryLogin(n, user, password) })
}

// tryLogin checks that user can log in to n with password. The user must exist already: with replicate-acl, creating
// one is a write, which cannot succeed until the sentinels watch the shard.
func tryLogin(n *remote.Node, user, password string) error {
	trial := n.Another()
	defer trial.Close()
	trial.Target.User, trial.Target.Password = "", password
	trial.Target.Auth = password != ""
	if user != "default" {
		trial.Target.User = user
	}
	err := trial.Order("PING")
	if retry.IsFinal(err) {
		return fmt.Errorf("the sentinels could not log in to %s as the user %s: put that user into the server's file, "+
			"and give its password in VALKEYCLI_AUTH_PASS or with --auth-pass-file", n, user)
	}
	return err
}

// userAtModel returns the user as which the sentinels log in to w.model, the existing shard that serves as a template,
// or "".
func (w *watch) userAtModel() string {
	if w.model == nil {
		return ""
	}
	clients, _ := w.model.speaker.OtherClients() // An error can be ignored: the resulting login is tested anyway.
	for _, c := range clients {
		if strings.HasPrefix(c["name"], "sentinel-") {
			return c["user"]
		}
	}
	return ""
}

func (w *watch) begin(ctx context.Context) error {
	if err := w.wait.settle(ctx, func() error { return remote.Each(w.dir.presentSentinels(), w.monitor) }); err != nil {
		return err
	}
	return w.wait.settle(ctx, func() error {
		f, err := survey(w.dir, w.name, policy{majoritySuffices: true})
		if err != nil {
			return err
		}
		if members := strings.Split(f.record["sync-members"], ","); len(members) < len(w.listed) {
			return fmt.Errorf("%d of the %d servers are in the set of strict mode", len(members), len(w.listed))
		}
		return nil
	})
}

// monitor makes sentinel s watch the shard, and sets its options. If the shard is already complete and s has reached it
// before, s keeps its settings.
func (w *watch) monitor(s *remote.Node) error {
	options := w.optionsFor(s)
	if _, err := local(s, "MASTER", w.name); notWatched(err) {
		host, port := w.primary.Target.Host, strconv.Itoa(w.primary.Target.Port)
		quorum := strconv.Itoa(len(w.dir.sentinels)/2 + 1)
		if _, err := s.Do("SENTINEL", "MONITOR", w.name, host, port, quorum); err != nil {
			return err
		}
	} else if err != nil {
		return err
	}
	if slices.Contains(w.outsider, s) {
		options = append(options, w.login...)
	} else if w.isShard() {
		return nil
	}
	if len(options) == 0 {
		return nil
	}
	return s.Order(append([]string{"SENTINEL", "SET", w.name}, options...)...)
}

// optionsFor returns the SENTINEL SET arguments that give the new shard the settings that sentinel s has for w.model,
// the existing shard that serves as a template. The settings can differ between sentinels.
func (w *watch) optionsFor(s *remote.Node) (options []string) {
	if w.model == nil {
		return nil
	}
	record := w.model.record
	if v, err := local(s, "MASTER", w.model.name); err == nil {
		record = sentinels.Fields(v)
	}
	for _, name := range copiedOptions {
		if record[name] != "" {
			options = append(options, name, record[name])
		}
	}
	if budget := record["failover-budget"]; budget != "" {
		options = append(options, "failover-budget", budget, record["failover-budget-seconds"])
	}
	return options
}
