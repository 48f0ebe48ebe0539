package session

import (
	"strconv"

	"valkey/frontend/resp"
)

// DescribeClient appends the line that CLIENT LIST shows of a client.
func (f *Front) DescribeClient(b []byte, c *Client) []byte {
	return f.describe(b, c, c.Name, userName(c))
}

// userName returns the name of a client's user, or a placeholder if the client has none.
func userName(c *Client) string {
	if c.User == nil {
		return "(superuser)"
	}
	return c.User.Name()
}

// ClientForLog is DescribeClient for the server's log. It hides the client's name and user under
// hide-user-data-from-log.
func (f *Front) ClientForLog(c *Client) string {
	name, user := c.Name, userName(c)
	if f.Config.HideUserDataFromLog {
		name, user = hiddenText, hiddenText
	}
	return string(f.describe(nil, c, name, user))
}

// ClientForAudit is like ClientForLog, but always names the ACL user, who answers for a destructive command.
func (f *Front) ClientForAudit(c *Client) string {
	name := c.Name
	if f.Config.HideUserDataFromLog {
		name = hiddenText
	}
	return string(f.describe(nil, c, name, userName(c)))
}

func (f *Front) describe(b []byte, c *Client, name, user string) []byte {
	l, out := linkFacts(c), f.outputOf(c)
	text := func(name, v string) { b = append(append(append(b, ' '), name...), v...) }
	num := func(name string, v int64) { b = strconv.AppendInt(append(append(b, ' '), name...), v, 10) }
	b = append(b, "id="...)
	b = strconv.AppendUint(b, c.ID, 10)
	text("addr=", l.remote)
	text("laddr=", l.local)
	num("fd=", int64(l.fd))
	text("name=", name)
	num("age=", f.AgeSeconds(c))
	num("idle=", f.IdleSeconds(c))
	text("flags=", clientFlags(c))
	text("capa=", capabilities(c))
	num("db=", int64(c.DB))
	num("sub=", int64(c.Subs.Channels.Len()))
	num("psub=", int64(c.Subs.Patterns.Len()))
	num("ssub=", int64(c.Subs.Shards.Len()))
	queued := int64(-1)
	if c.Multi != nil {
		queued = int64(c.Multi.Len)
	} else if c.MultiUsed {
		queued = 0
	}
	num("multi=", queued)
	num("watch=", int64(len(c.Watched)))
	num("qbuf=", int64(l.query))
	num("qbuf-free=", int64(l.queryCap-l.query))
	num("argv-mem=", int64(f.argvBytesOf(c)))
	num("multi-mem=", int64(c.QueuedBytes))
	num("rbs=", int64(c.ReplyCapacity))
	num("rbp=", int64(c.ReplyPeak))
	num("obl=", int64(out.buffered))
	num("oll=", int64(out.chunks))
	num("omem=", int64(out.beyond+out.shared))
	num("tot-mem=", int64(f.memoryOf(c)+out.shared))
	text("events=", l.events)
	text("cmd=", lastCommand(c))
	text("user=", user)
	num("redir=", c.Redirection())
	num("resp=", int64(c.W.Proto))
	text("lib-name=", c.LibName)
	text("lib-ver=", c.LibVersion)
	num("tot-net-in=", int64(c.BytesIn))
	num("tot-net-out=", int64(bytesOut(c)))
	num("tot-cmds=", int64(c.Commands))
	if origin := c.Origin(); origin != "" {
		text("origin=", origin)
	}
	if a := c.absent; a != nil { // Not a flag, since clients reject letters that they do not know.
		num("absent=", f.Now().SecondsSince(a.sinceMs))
	}
	return b
}

const hiddenText = "*redacted*"

// bytesOut is what a client was sent: as replies, and as a replica.
func bytesOut(c *Client) uint64 {
	if c.Replica == nil || c.Replica.Stream == nil {
		return c.BytesOut
	}
	return c.BytesOut + c.Replica.Stream.Taken()
}

// facts holds the fields of CLIENT LIST that come from the client's Link, or placeholders if it has none.
type facts struct {
	remote, local   string
	fd              int
	query, queryCap int
	// events says what the event loop waits for: r to read, w to write.
	events string
}

func linkFacts(c *Client) facts {
	if c.Link == nil {
		return facts{fd: -1}
	}
	f := facts{remote: c.Link.Remote(), local: c.Link.Local(), fd: c.Link.FD(), events: "r"}
	f.query, f.queryCap = c.Link.QueryBuffer()
	if c.Link.Unsent() != (resp.Unsent{}) {
		f.events = "rw"
	}
	return f
}

func lastCommand(c *Client) string {
	if c.LastCommand == "" {
		return "NULL"
	}
	return c.LastCommand
}

// ClientFlagLetters are the flag letters that CLIENT filters accept, including some that this server never sets.
const ClientFlagLetters = "OSMPxbtRBdcuAUreTIiEN"

// HasClientFlag reports whether a client has the flag letter, one of ClientFlagLetters. N stands for having no flag. S,
// which marks replicas, also holds for clients in MONITOR mode, though it is not shown for them.
func HasClientFlag(c *Client, letter byte) bool {
	switch letter {
	case 'M':
		return c.Class() == ClassPrimary
	case 'i':
		return c.SlotLink == SlotImport
	case 'E':
		return c.SlotLink == SlotExport
	case 'O':
		return c.IsMonitor
	case 'S':
		return c.IsMonitor || c.IsReplica()
	case 'P':
		return c.Subs.Count() > 0
	case 'x':
		return c.Multi != nil
	case 'b':
		return c.Block != nil
	case 't':
		return c.Tracking != nil
	case 'R':
		return c.Tracking != nil && c.Tracking.Broken
	case 'B':
		return c.Tracking != nil && c.Tracking.Broadcast
	case 'd':
		return c.DirtyCAS
	case 'c':
		return c.CloseAfter
	case 'A':
		return c.CloseASAP
	case 'U':
		return c.Link != nil && c.Link.IsUnix()
	case 'r':
		return c.ReadOnly
	case 'e':
		return c.NoEvict
	case 'H':
		return c.Priority
	case 'T':
		return c.NoTouch
	case 'I':
		return c.ImportSource
	case 'N':
		return clientFlags(c) == "N"
	}
	return false
}

// shownFlags are the letters in the order of CLIENT LIST.
const shownFlags = "OSMPxbtRBdcAUreTIiEH"

func clientFlags(c *Client) string {
	var b []byte
	for i := range len(shownFlags) {
		if letter := shownFlags[i]; HasClientFlag(c, letter) && !(letter == 'S' && c.IsMonitor) {
			b = append(b, shownFlags[i])
		}
	}
	if len(b) == 0 {
		return "N"
	}
	return string(b)
}

func capabilities(c *Client) string {
	if c.Redirect {
		return "r"
	}
	return ""
}
