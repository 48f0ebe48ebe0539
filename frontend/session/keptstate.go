package session

import (
	"cmp"
	"encoding/json"
	"strconv"

	"valkey/frontend/acl"
	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// KeptState returns the requests that rebuild a front port client's session on another server. That server checks them
// like any others, so they must be requests that the client could send itself: each command has the name that
// rename-command gave it, and follows a login that may run it. Any client can obtain these requests for its own
// session, so a renamed command appears only if the client has used it.
func (f *Front) KeptState(c *Client, at HandOver) []byte {
	lists := c.Subs.lists()
	return f.outline(c, at, lists).Script(lists)
}

// KeptOutline is KeptState without the subscriptions, whose number therefore costs no time. It requires
// OwnsSubscriptions, so that one name of each kind can stand for all.
func (f *Front) KeptOutline(c *Client) keep.Outline {
	samples := c.Subs.lists()
	for kind, names := range samples {
		samples[kind] = names[:min(len(names), 1)]
	}
	return f.outline(c, HandOver{}, samples)
}

// OwnsSubscriptions reports whether the client's user may have all of its subscriptions, of which some may stem from an
// earlier login. That holds until the user changes, since an ACL that takes a channel away closes its subscribers.
func (c *Client) OwnsSubscriptions() bool { return mayListen(c.User, c) }

// outline leaves a gap for each of the lists, behind a login that may subscribe to it.
func (f *Front) outline(c *Client, at HandOver, lists keep.Lists) keep.Outline {
	s := c.settings()
	state := f.newKeptScript(c)
	greets := !f.MustAuthenticate(c) && (c.Kept.KnowsHello || f.Commands.NameOf("hello") == "hello")
	state.addLabel(s.name != "" && !greets, "client", "SETNAME", s.name)
	state.addLabel(s.libName != "", "client", "SETINFO", "LIB-NAME", s.libName)
	state.addLabel(s.libVersion != "", "client", "SETINFO", "LIB-VER", s.libVersion)
	state.add(s.db != 0, "select", strconv.Itoa(s.db))
	state.add(s.noEvict, "client", "NO-EVICT", "ON")
	state.add(s.noTouch, "client", "NO-TOUCH", "ON")
	state.add(s.importSource, "client", "IMPORT-SOURCE", "ON")
	state.add(s.redirect, "client", "CAPA", "redirect")
	state.add(s.readOnly, "readonly")
	if s.tracking != nil {
		state.add(true, s.tracking.request()...)
	}
	for kind, names := range lists {
		state.addGap(Kind(kind), names)
	}
	outline := state.join(greets)
	w := resp.Writer{Buf: outline.Requests}
	if c.Multi != nil {
		w.Command(state.spell("multi"))
		for argv := range c.Multi.Queue.All {
			w.Command(argv)
		}
	}
	s.residue.HandOver = at
	residue, _ := json.Marshal(s.residue) // Marshaling numbers and strings cannot fail.
	outline.Requests = resp.AppendCommand(w.Buf, keep.Command, string(residue))
	return outline
}

// keptScript builds the requests that restore a session's settings, grouped by the login that may run each.
type keptScript struct {
	front  *Front
	client *Client
	// parts has one entry per login. The first is for the unauthenticated connection, and the last for the current login.
	parts []scriptPart
}

// scriptPart holds those of the requests that rebuild a session that must run under one login (AUTH).
type scriptPart struct {
	// login is nil for the default user of a new connection.
	login *Login
	// user is the ACL user of the login, or nil if the login's credentials no longer work.
	user     *acl.User
	requests resp.Writer
	// gaps follow the requests.
	gaps []keep.Gap
}

func (f *Front) newKeptScript(c *Client) *keptScript {
	var first scriptPart
	if u := f.Users.Default; u.NoPass() && u.Enabled() {
		first.user = u
	}
	s := &keptScript{front: f, client: c, parts: []scriptPart{first}}
	for _, login := range c.Kept.logins() {
		part := scriptPart{login: &login}
		if u := f.Users.Find([]byte(login.User)); u != nil && u.Authenticate([]byte(login.Password)) {
			part.user = u
		}
		s.parts = append(s.parts, part)
	}
	return s
}

// add adds the request made of words, if wanted is true. If none of the session's logins may run it any longer, it is
// placed after the current login, and the next server decides whether to allow it.
func (s *keptScript) add(wanted bool, words ...string) {
	if wanted && !s.addPermitted(words) {
		s.parts[len(s.parts)-1].requests.Command(s.spell(words...))
	}
}

// addGap is add for the subscriptions of one kind, if there are any.
func (s *keptScript) addGap(kind Kind, names []string) {
	if len(names) == 0 {
		return
	}
	argv := s.spell(append([]string{words[kind].subscribe}, names...)...)
	part := cmp.Or(s.permitted(argv), &s.parts[len(s.parts)-1])
	part.gaps = append(part.gaps, keep.Gap{List: int(kind), Command: string(argv[0])})
}

// addLabel is add for a setting that only describes the client, such as its name. If none of the session's logins may
// run the command, it is omitted, since its failure would end the session.
func (s *keptScript) addLabel(wanted bool, words ...string) {
	if wanted {
		s.addPermitted(words)
	}
}

// addPermitted adds a request under the latest login that may run it, and reports whether there is such a login.
func (s *keptScript) addPermitted(words []string) bool {
	argv := s.spell(words...)
	part := s.permitted(argv)
	if part != nil {
		part.requests.Command(argv)
	}
	return part != nil
}

// permitted returns the part of the latest login that may run a request, or nil.
func (s *keptScript) permitted(argv [][]byte) *scriptPart {
	r := acl.Request{Argv: argv, DB: s.client.DB, Databases: int(s.front.Config.Databases)}
	if r.Command, _ = s.front.Commands.Find(r.Argv); r.Command == nil {
		return nil
	}
	for i := len(s.parts) - 1; i >= 0; i-- {
		part := &s.parts[i]
		if part.user == nil {
			continue
		}
		if allowed, _ := part.user.Allows(r, nil); allowed {
			return part
		}
	}
	return nil
}

// join encodes the script: each login, followed by the requests to run under it. It omits former logins without
// requests. If greets is set, HELLO follows the first login.
func (s *keptScript) join(greets bool) keep.Outline {
	var gaps []keep.Gap
	var w resp.Writer
	proto := strconv.Itoa(s.client.W.Proto)
	for i, part := range s.parts {
		if len(part.requests.Buf) == 0 && len(part.gaps) == 0 && i < len(s.parts)-1 {
			continue
		}
		switch login := part.login; {
		case login == nil:
		case login.ByHello:
			w.Command(s.spell("hello", proto, "AUTH", login.User, login.Password))
		default:
			w.Command(s.spell("auth", login.User, login.Password))
		}
		if greets {
			w.Command(s.spell("hello", proto, "SETNAME", s.client.Name))
			greets = false
		}
		w.Buf = append(w.Buf, part.requests.Buf...)
		for _, gap := range part.gaps {
			gap.At = len(w.Buf)
			gaps = append(gaps, gap)
		}
	}
	return keep.Outline{Requests: w.Buf, Gaps: gaps}
}

// spell converts words to argv, replacing the command's declared name with its name after rename-command.
func (s *keptScript) spell(words ...string) [][]byte {
	argv := append(make([][]byte, 0, len(words)), []byte(s.front.Commands.NameOf(words[0])))
	for _, word := range words[1:] {
		argv = append(argv, []byte(word))
	}
	return argv
}

// request returns the CLIENT TRACKING command that recreates t. It omits REDIRECT, since the target client may reach
// the new server later.
func (t *Tracking) request() []string {
	words := []string{"client", "TRACKING", "ON"}
	switch {
	case t.Broadcast:
		words = append(words, "BCAST")
	case t.OptIn:
		words = append(words, "OPTIN")
	case t.OptOut:
		words = append(words, "OPTOUT")
	}
	if t.NoLoop {
		words = append(words, "NOLOOP")
	}
	for _, prefix := range t.Prefixes {
		words = append(words, "PREFIX", prefix)
	}
	return words
}
