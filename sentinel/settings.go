package sentinel

import (
	"strconv"
	"strings"
	"time"

	"valkey/configs"
	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/glob"
	"valkey/internal/hosts"
	"valkey/internal/integer"
	"valkey/sentinel/monitor"
)

var configSub = func() sentinelCommand {
	c := sub("config", -4, "6.2.0", "Shows or changes settings of this Sentinel.", config,
		command.OneOf("action",
			command.Block("set", command.Str("parameter"), command.Str("value")).Tok("SET").Many(),
			command.Str("parameter").Tok("GET").Many()))
	c.History = []command.Change{{Version: "7.2.0", Text: "Takes more than one parameter."}}
	return c
}()

// setting is a parameter of SENTINEL CONFIG. Its set function changes Config.Sentinel, or Config.Server for a parameter
// that data servers have too.
type setting struct {
	name string
	// get is nil for a parameter that CONFIG GET never shows.
	get func(*configs.Config) string
	// set returns false if the value is invalid.
	set func(*configs.Config, string) bool
}

// credentialBytesMax limits the length of a user name or password used between sentinels.
const credentialBytesMax = 4096

// closeWhenIsolated is left out of CONFIG GET * while it is off, so that the reply stays that of stock Sentinel.
const closeWhenIsolated = "close-when-isolated"

// settings lists the parameters of SENTINEL CONFIG, in the order of its replies.
var settings = []setting{
	{"resolve-hostnames", func(c *configs.Config) string { return yesNo(c.Sentinel.ResolveHostnames) },
		func(c *configs.Config, v string) bool { return setYesNo(&c.Sentinel.ResolveHostnames, v) }},
	{"announce-hostnames", func(c *configs.Config) string { return yesNo(c.Sentinel.AnnounceHostnames) },
		func(c *configs.Config, v string) bool { return setYesNo(&c.Sentinel.AnnounceHostnames, v) }},
	{"announce-ip", func(c *configs.Config) string { return c.Sentinel.AnnounceIP },
		func(c *configs.Config, v string) bool {
			c.Sentinel.AnnounceIP = v
			return v == "" || hosts.IsHost(v, true)
		}},
	{"announce-port", func(c *configs.Config) string { return strconv.FormatInt(c.Sentinel.AnnouncePort, 10) },
		func(c *configs.Config, v string) bool {
			n, ok := integer.Parse([]byte(v))
			ok = ok && n >= 0 && n <= 65535
			if ok {
				c.Sentinel.AnnouncePort = n
			}
			return ok
		}},
	{"sentinel-user", func(c *configs.Config) string { return c.Sentinel.User },
		func(c *configs.Config, v string) bool { c.Sentinel.User = v; return len(v) <= credentialBytesMax }},
	{"sentinel-pass", func(c *configs.Config) string { return c.Sentinel.Pass },
		func(c *configs.Config, v string) bool { c.Sentinel.Pass = v; return len(v) <= credentialBytesMax }},
	{"requirepass", nil,
		func(c *configs.Config, v string) bool {
			c.Requirepass = v
			return v != "" && len(v) <= credentialBytesMax
		}},
	{"loglevel", func(c *configs.Config) string { return c.Loglevel.String() },
		func(c *configs.Config, v string) bool {
			return c.Set([]configs.Setting{{Name: "loglevel", Value: v}}, configs.Situation{}) == nil
		}},
	{closeWhenIsolated, func(c *configs.Config) string { return yesNo(c.Sentinel.CloseWhenIsolated) },
		func(c *configs.Config, v string) bool { return setYesNo(&c.Sentinel.CloseWhenIsolated, v) }},
}

func yesNo(on bool) string {
	if on {
		return "yes"
	}
	return "no"
}

func setYesNo(on *bool, v string) bool {
	yes := strings.EqualFold(v, "yes")
	if !yes && !strings.EqualFold(v, "no") {
		return false
	}
	*on = yes
	return true
}

func config(c *call) error {
	switch {
	case c.Is(2, "set") && len(c.Argv) >= 5:
		return setConfig(c)
	case c.Is(2, "get"):
		getConfig(c)
		return nil
	}
	return errConfigUsage
}

func getConfig(c *call) {
	at, n := c.Reply.Later(), 0
	shown := map[string]bool{}
	for _, pattern := range c.Argv[3:] {
		for _, o := range settings {
			hidden := o.name == closeWhenIsolated && !c.s.config.Sentinel.CloseWhenIsolated && string(pattern) == "*"
			if o.get == nil || hidden || shown[o.name] || !glob.MatchFold(pattern, []byte(o.name)) {
				continue
			}
			shown[o.name] = true
			c.Reply.BulkString(o.name)
			c.Reply.BulkString(o.get(c.s.config))
			n++
		}
	}
	c.Reply.EndMap(at, n)
}

// setConfig answers CONFIG SET. It changes all parameters or none, by trying them on a copy first.
func setConfig(c *call) error {
	if err := clean(c, 3, "SENTINEL CONFIG SET"); err != nil {
		return err
	}
	s := c.s
	trial, file := *s.config, *s.config.Sentinel
	trial.Sentinel = &file
	seen := map[string]bool{}
	for i := 3; i < len(c.Argv); i += 2 {
		o := settingOf(c.Argv[i])
		switch {
		case o == nil:
			return errConfigArgument(c.Argv[i])
		case seen[o.name]:
			return errConfigDuplicate(c.Argv[i])
		case i+1 == len(c.Argv):
			return errConfigMissing(c.Argv[i])
		}
		seen[o.name] = true
		if o.name == "sentinel-pass" || o.name == "requirepass" {
			c.Redact(i + 1)
		}
		if !o.set(&trial, string(c.Argv[i+1])) {
			return errConfigValue(c.Argv[i+1], c.Argv[i])
		}
	}
	if u := c.Client.User; seen["requirepass"] && !s.logins.permits(u, "acl setuser default") {
		// Without this check, a restricted user could set the password and log in as the default user.
		return session.ErrPermission(u, c.Cmd, acl.DeniedCommand)
	}
	if s.config.Sentinel.ResolveHostnames && !file.ResolveHostnames {
		if err := s.needsNames(); err != nil {
			return err
		}
	}
	s.config.Server, s.config.Sentinel = trial.Server, trial.Sentinel
	s.logs.SetFormat(&s.config.Server)
	if seen["requirepass"] {
		s.front.Users.SetPassword(s.config.Requirepass)
	}
	s.step(monitor.SetGlobal{Global: s.global()})
	return c.replySaved()
}

// needsNames returns an error if resolve-hostnames cannot be turned off, because the saved file would contain a host
// name that the next start would reject.
func (s *Sentinel) needsNames() error {
	if name := s.monitor.NeedsNames(); name != "" {
		return errPrimaryByName(name)
	}
	for _, p := range s.config.Sentinel.QuorumPeers {
		if !hosts.IsAddress(p.Host) {
			return errPeerByName(p.Host)
		}
	}
	return nil
}

func settingOf(name []byte) *setting {
	for i := range settings {
		if session.EqualFold(name, settings[i].name) {
			return &settings[i]
		}
	}
	return nil
}

var debugSub = sub("debug", -2, "7.0.0", "Shows or changes the periods of this Sentinel.", debug,
	command.Block("data", command.Str("parameter"), command.Str("value")).Many().Opt())

// period is a timing parameter of SENTINEL DEBUG.
type period struct {
	name string
	of   func(*monitor.Timings) *time.Duration
}

// periods lists the parameters of SENTINEL DEBUG, in the order of its reply.
var periods = []period{
	{"info-period", func(t *monitor.Timings) *time.Duration { return &t.InfoPeriod }},
	{"ping-period", func(t *monitor.Timings) *time.Duration { return &t.PingPeriod }},
	{"ask-period", func(t *monitor.Timings) *time.Duration { return &t.AskPeriod }},
	{"publish-period", func(t *monitor.Timings) *time.Duration { return &t.PublishPeriod }},
	{"default-down-after", func(t *monitor.Timings) *time.Duration { return &t.DefaultDownAfter }},
	{"default-failover-timeout", func(t *monitor.Timings) *time.Duration { return &t.DefaultFailoverTimeout }},
	{"tilt-trigger", func(t *monitor.Timings) *time.Duration { return &t.TiltTrigger }},
	{"tilt-period", func(t *monitor.Timings) *time.Duration { return &t.TiltPeriod }},
	{"slave-reconf-timeout", func(t *monitor.Timings) *time.Duration { return &t.ReplicaReconfTimeout }},
	{"min-link-reconnect-period", func(t *monitor.Timings) *time.Duration { return &t.MinLinkReconnectPeriod }},
	{"election-timeout", func(t *monitor.Timings) *time.Duration { return &t.ElectionTimeout }},
	{"script-max-runtime", func(t *monitor.Timings) *time.Duration { return &t.ScriptMaxRuntime }},
	{"script-retry-delay", func(t *monitor.Timings) *time.Duration { return &t.ScriptRetryDelay }},
}

// periodMax, in milliseconds, keeps sums of periods far from overflow.
const periodMax = 1 << 32

// debug answers DEBUG. The parameters before an invalid one still take effect.
func debug(c *call) error {
	t := c.s.monitor.Timings()
	if len(c.Argv) == 2 {
		c.Reply.Map(len(periods))
		for _, p := range periods {
			c.Reply.BulkString(upper(p.name))
			c.Reply.BulkInt(p.of(&t).Milliseconds())
		}
		return nil
	}
	defer func() {
		c.s.step(monitor.SetTimings{Timings: t})
		c.s.timeScripts(t)
	}()
	for i := 2; i < len(c.Argv); i += 2 {
		var to *time.Duration
		for _, p := range periods {
			if c.Is(i, p.name) {
				to = p.of(&t)
			}
		}
		if to == nil || i+1 == len(c.Argv) {
			return errDebugOption(c.Argv[i])
		}
		ms, ok := integer.Parse(c.Argv[i+1])
		if !ok || ms <= 0 || ms > periodMax {
			return errDebugValue(c.Argv[i+1], c.Argv[i])
		}
		*to = time.Duration(ms) * time.Millisecond
	}
	c.Reply.OK()
	return nil
}
