package adapter

import (
	"bytes"
	"cmp"
	"crypto/sha1"
	"encoding/hex"
	"maps"
	"slices"
	"time"

	"valkey/frontend/resp"
)

// An old server neither replicates its cached scripts nor lists them. A client that reconnects would send its scripts
// again, but one that keeps its connection has no reason to. So a session takes along those that it has sent or called.

// script is a cached Lua script.
type script struct {
	digest string
	// body is "" while only calls by the digest have been seen.
	body string
	// isAsked is set while a session asks the server for the body.
	isAsked bool
	// carriers counts the sessions that have taken it along in this hold.
	carriers int
}

// scripts has those that the sessions of an event loop have used, up to scriptsMax and scriptBytesMax.
type scripts struct {
	byDigest, byBody map[string]*script
	bytes            int
}

// argument returns the body or the digest in a request of that kind, or nil.
func argument(argv [][]byte) []byte {
	at := 1
	if is(argv[0], "script") {
		at = 2
	}
	if at >= len(argv) {
		return nil
	}
	return argv[at]
}

func (all *scripts) find(k kind, argv [][]byte) *script {
	if k == callsScript {
		return all.byDigest[string(argument(argv))]
	}
	return all.byBody[string(argument(argv))]
}

// add returns the script of a request that has succeeded, or nil if there is no room for it.
func (all *scripts) add(k kind, argv [][]byte) *script {
	if k == callsScript {
		return all.withDigest(string(bytes.ToLower(argument(argv))))
	}
	return all.withBody(argument(argv))
}

func (all *scripts) withDigest(digest string) *script {
	if all.byDigest == nil {
		all.byDigest, all.byBody = map[string]*script{}, map[string]*script{}
	}
	if all.byDigest[digest] == nil && len(all.byDigest) < scriptsMax && len(digest) == 2*sha1.Size {
		all.byDigest[digest] = &script{digest: digest}
	}
	return all.byDigest[digest]
}

func (all *scripts) withBody(body []byte) *script {
	sum := sha1.Sum(body)
	s := all.withDigest(hex.EncodeToString(sum[:]))
	if s != nil && s.body == "" && all.bytes+len(body) <= scriptBytesMax {
		s.body = string(body)
		all.byBody[s.body], all.bytes = s, all.bytes+len(body)
	}
	return s
}

// noteKnownScript reports whether the request's script is known, and if so adds it to the session's.
func (a *Adapter) noteKnownScript(k kind, argv [][]byte) bool {
	s := a.shared.scripts.find(k, argv)
	a.state.useScript(s)
	return s != nil
}

func (s *state) useScript(used *script) {
	if used == nil {
		return
	}
	if s.scripts == nil {
		s.scripts = map[*script]struct{}{}
	}
	s.scripts[used] = struct{}{}
}

func (s *state) check(all *scripts, digests [][]byte) {
	for _, digest := range digests {
		name := string(bytes.ToLower(digest))
		s.checked = append(s.checked, name)
		s.useScript(all.withDigest(name))
	}
}

// lacksCheckedScript reports whether the client may count on a script that the session cannot take along.
func (a *Adapter) lacksCheckedScript() bool {
	return slices.ContainsFunc(a.state.checked, func(digest string) bool {
		s := a.shared.scripts.byDigest[digest]
		return s == nil || s.body == ""
	})
}

func (s *state) sortedScripts() []*script {
	return slices.SortedFunc(maps.Keys(s.scripts), func(a, b *script) int { return cmp.Compare(a.digest, b.digest) })
}

// BeginHold must be called before the adapters' Hold.
func (s *Shared) BeginHold() {
	for _, each := range s.scripts.byDigest {
		each.carriers = 0
	}
}

// appendScripts appends the requests that load the session's scripts. A session that isIdle leaves out those that
// enough others bring before it, or thousands of them would each load the same.
func (s *state) appendScripts(requests []byte, isIdle bool) []byte {
	room := carriedScriptBytesMax
	for _, each := range s.sortedScripts() {
		if each.body != "" && len(each.body) <= room && (!isIdle || each.carriers < carriersMax) {
			each.carriers++
			requests, room = resp.AppendCommand(requests, "SCRIPT", "LOAD", each.body), room-len(each.body)
		}
	}
	return requests
}

// AskForScripts appends requests for the bodies that the session's scripts lack, which Valkey answers from release 8
// on. It is for a session in a hold, and reports false if its earlier requests have yet to be answered.
func (a *Adapter) AskForScripts(toServer []byte, now time.Duration) (_ []byte, isDone bool) {
	if a.phase != live || !a.isAnswered() || a.input.isLong || a.input.isOpaque || a.state.isInTransaction ||
		a.state.listens() || a.state.isCaching {
		return toServer, false
	}
	for _, s := range a.state.sortedScripts() {
		if s.body == "" && !s.isAsked {
			s.isAsked = true
			toServer = resp.AppendCommand(toServer, "SCRIPT", "SHOW", s.digest)
			r := request{start: a.input.taken, kind: showsScript, isRepeatable: true}
			a.pending.add(a.shared, r, []byte(s.digest), now)
		}
	}
	return toServer, true
}

// learnScript takes the reply to SCRIPT SHOW. A body that is cut short has another digest, and is never called.
func (a *Adapter) learnScript(digest, reply []byte) {
	all := &a.shared.scripts
	all.byDigest[string(digest)].isAsked = false
	_, body, _ := bytes.Cut(reply, []byte("\r\n"))
	if body, isWhole := bytes.CutSuffix(body, []byte("\r\n")); isWhole && resp.Kind(reply[0]) == resp.KindBulk {
		all.withBody(body)
	}
}
