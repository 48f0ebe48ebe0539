package session

import (
	"slices"
	"strings"
)

// SentinelID returns the first 8 characters of a sentinel's id if this is that sentinel's command connection, and
// otherwise "". Sentinels, ours and Valkey's, name that connection sentinel-<8 characters>-cmd. Any client can take
// such a name, so it must grant nothing.
func (c *Client) SentinelID() string {
	rest, prefixed := strings.CutPrefix(c.Name, "sentinel-")
	if id, suffixed := strings.CutSuffix(rest, "-cmd"); prefixed && suffixed && len(id) == 8 {
		return id
	}
	return ""
}

// HelloChannel is where sentinels listen on every server that they watch.
const HelloChannel = "__sentinel__:hello"

// HasSentinels reports whether any sentinel watches the server.
func (f *Front) HasSentinels() bool { return f.PubSub.Channels.byName[HelloChannel] != nil }

// OrderedBySentinel reports whether the running command is a sentinel's.
func (f *Front) OrderedBySentinel() bool {
	return f.current != nil && f.current.Client.SentinelID() != ""
}

// DisconnectSentinels closes the connections from sentinels. A sentinel reads INFO whenever it reconnects, so it
// notices a change in this server now instead of up to 10 s later.
func (f *Front) DisconnectSentinels() {
	for _, c := range slices.Collect(f.Clients.All) {
		if c.SentinelID() != "" {
			f.Kill(c)
		}
	}
}

// Listens reports whether the client relies on invalidations or pub/sub messages. A sentinel's hello subscription does
// not count.
func (c *Client) Listens() bool {
	return c.Tracking != nil || c.Subs.Count() > 0 && !c.Subs.Channels.Has(HelloChannel)
}
