package adapter

import (
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// rig plays the session and the server of one adapter, and feeds it pieces of a fixed length.
type rig struct {
	*Adapter
	t     *testing.T
	piece int
	now   time.Duration

	frames keep.Decoder
	// handshake collects the adapter's answers until it has accepted the session.
	handshake          string
	isAccepted         bool
	toServer, toClient string
}

// encode turns requests, which semicolons separate, into RESP.
func encode(requests string) string {
	var b []byte
	for request := range strings.SplitSeq(requests, "; ") {
		b = resp.AppendCommand(b, strings.Fields(request)...)
	}
	return string(b)
}

// wire spells a server's output with blanks for line ends, and with middle dots for blanks.
func wire(text string) string {
	return strings.NewReplacer(" ", "\r\n", "·", " ").Replace(text + " ")
}

func newRig(t *testing.T, shared *Shared, piece int) *rig {
	r := &rig{Adapter: New(shared, 0), t: t, piece: piece}
	r.send(encode("KEEPSESSION 1 NEW"))
	return r
}

// resumingRig returns an adapter that has been sent a session's state.
func resumingRig(t *testing.T, state string) *rig {
	r := &rig{Adapter: New(new(Shared), 0), t: t, piece: 1 << 20}
	r.send(encode("KEEPSESSION 1 RESUME"))
	if r.handshake != keep.OK {
		t.Fatalf("RESUME gets %q", r.handshake)
	}
	r.handshake = ""
	r.send(encode(state))
	return r
}

func (r *rig) send(text string) {
	for ; text != ""; text = text[min(r.piece, len(text)):] {
		r.toServer += string(r.Requests(nil, []byte(text[:min(r.piece, len(text))]), r.now))
	}
	r.take(nil)
}

func (r *rig) answer(text string) {
	for ; text != "" && !r.Withholds(); text = text[min(r.piece, len(text)):] {
		r.take(r.Replies(nil, []byte(text[:min(r.piece, len(text))]), r.now))
	}
}

func (r *rig) take(frames []byte) {
	frames = r.Report(frames, r.now == 0)
	if !r.isAccepted {
		line, rest, _ := strings.Cut(string(frames), "\n")
		if line != "" {
			r.handshake += line + "\n"
		}
		frames, r.isAccepted = []byte(rest), r.phase == live
	}
	data, err := r.frames.Decode(frames)
	if err != nil {
		r.t.Fatal(err)
	}
	r.toClient += string(data)
}

// handOver returns the session's state as text, or "closed".
func (r *rig) handOver() string {
	r.take(r.HandOver(nil, r.now))
	if !r.frames.Progress.Flags.Has(keep.Moved) {
		return "closed"
	}
	var requests []string
	for script := r.frames.State.Script(); len(script) > 0; {
		argv, n, err := new(resp.Parser).Next(script, nil, &resp.Limits{})
		if err != nil || n == 0 {
			r.t.Fatalf("the state ends with %q", script)
		}
		var words []string
		for _, word := range argv {
			words = append(words, string(word))
		}
		requests, script = append(requests, strings.Join(words, " ")), script[n:]
	}
	const usualResidue = `KEEPSESSION {"id":17592186044416,"adapted":true,"wrote":true`
	return strings.Replace(strings.Join(requests, "; "), usualResidue, "{", 1)
}

const (
	unblockedLine = "-UNBLOCKED·force·unblock·from·blocking·operation"
	digestOfA     = "86f7e437faa5a7fce15d1ddcb9eaeaea377667b8"
)

func TestHandOver(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, requests, replies, state string
		// again has the requests that the next server must get. withheld is the end of replies that the client must not.
		again, withheld string
	}{
		{name: "idle", requests: "GET a; LRANGE l 0 -1", replies: "$-1 *2 $1 a *0", state: "{}"},
		{name: "unanswered", requests: "GET a; INCR n", replies: "$-1", state: "closed"},
		{name: "half answered", requests: "LRANGE l 0 -1", replies: "*2 $1 a", state: "closed"},
		{
			name: "last login first", requests: "AUTH old; SELECT 1; AUTH u new; AUTH wrong; SELECT 99; select 2",
			replies: "+OK +OK +OK -WRONGPASS -ERR +OK", state: "AUTH u new; select 2; {}",
		},
		{
			name: "hello", requests: "HELLO 3 AUTH u p SETNAME me; CLIENT SETINFO lib-name x; CLIENT SETINFO lib-ver 1; HELLO 2",
			replies: "%1 +proto :3 +OK |1 +a +b +OK *0",
			state:   "AUTH u p; HELLO 3 SETNAME me; CLIENT SETINFO lib-name x; CLIENT SETINFO lib-ver 1; HELLO 2; {}",
		},
		{name: "reset", requests: "AUTH p; SELECT 1; MULTI; RESET", replies: "+OK +OK +OK +RESET", state: "{}"},
		{
			name: "transaction", requests: "WATCH a; MULTI; SET a 1; BLPOP l 0", replies: "+OK +OK +QUEUED +QUEUED",
			state: `MULTI; SET a 1; BLPOP l 0; {,"watched":true}`,
		},
		{name: "aborted", requests: "MULTI; NONSENSE", replies: "+OK -ERR", state: `MULTI; {,"aborted":true}`},
		{name: "executed", requests: "WATCH a; MULTI; SET a 1; EXEC", replies: "+OK +OK +QUEUED *1 +OK", state: "{}"},
		{name: "stray EXEC", requests: "WATCH a; EXEC", replies: "+OK -ERR", state: `{,"watched":true}`},
		{name: "refused MULTI", requests: "MULTI; SET a 1", replies: "-NOPERM +OK", state: "{}"},
		{name: "SELECT in a transaction", requests: "MULTI; SELECT 1; EXEC", replies: "+OK +QUEUED *1 +OK", state: "closed"},
		{
			name: "subscriber", requests: "LRANGE l 0 0; SUBSCRIBE b a c; UNSUBSCRIBE c; PSUBSCRIBE p; PING",
			replies: "*1 $7 message *3 $9 subscribe $1 b :1 *3 $9 subscribe $1 a :2 *3 $9 subscribe $1 c :3 " +
				"*3 $7 message $1 a $1 x *3 $11 unsubscribe $1 c :2 *3 $10 psubscribe $1 p :3 *2 $4 pong $0 ",
			state: "SUBSCRIBE a b; PSUBSCRIBE p; {}",
		},
		{
			name: "a message answers nothing", requests: "HELLO 3; SUBSCRIBE a; INCR n",
			replies: "%0 >3 $9 subscribe $1 a :1 >3 $7 message $1 a $1 x", state: "closed",
		},
		{
			name: "unsubscribed from all", requests: "SUBSCRIBE a b; UNSUBSCRIBE; PUNSUBSCRIBE; LRANGE l 0 0",
			replies: "*3 $9 subscribe $1 a :1 *3 $9 subscribe $1 b :2 *3 $11 unsubscribe $1 a :1 *3 $11 unsubscribe $1 b :0 " +
				"*3 $12 punsubscribe $-1 :0 *1 $7 message",
			state: "{}",
		},
		{
			name: "blocked", requests: "PING; BLPOP l 10; INCR n", replies: "+PONG " + unblockedLine, withheld: unblockedLine,
			state: `{,"wait_ms":7000}`, again: "BLPOP l 10; INCR n",
		},
		{
			name: "blocked on a stream", requests: "XREADGROUP GROUP block 1 BLOCK 5000 STREAMS block >",
			replies: "-REDIRECT·a:1", withheld: "-REDIRECT·a:1", state: `{,"wait_ms":2000}`,
			again: "XREADGROUP GROUP block 1 BLOCK 5000 STREAMS block >",
		},
		{
			name: "redirected before a request", requests: "BLPOP l 0; PUBLISH a b", replies: "-REDIRECT·a:1",
			withheld: "-REDIRECT·a:1", state: "closed",
		},
		{
			name: "a script's error proves nothing", requests: "EVAL x 0", replies: unblockedLine, withheld: unblockedLine,
			state: "closed",
		},
		{
			name: "scripts", requests: "SCRIPT LOAD a; EVAL wrong 0; EVAL a 0", replies: "$1 x -ERR :1",
			state: "SCRIPT LOAD a; {}",
		},
		{name: "relies on it", requests: "SCRIPT EXISTS " + digestOfA + "; MULTI", replies: "*1 :1 +OK", state: "closed"},
		{name: "is done", requests: "SCRIPT EXISTS " + digestOfA + "; MULTI; EXEC", replies: "*1 :1 +OK *0", state: "{}"},
		{
			name: "has loaded it", requests: "SCRIPT EXISTS " + digestOfA + "; SCRIPT LOAD a", replies: "*1 :0 $1 x",
			state: "SCRIPT LOAD a; {}",
		},
		{
			name: "cache", requests: "HELLO 3; CLIENT TRACKING ON OPTIN; CLIENT CACHING YES; MULTI",
			replies: "%0 +OK >2 $10 invalidate _ +OK +OK", state: `HELLO 3; CLIENT TRACKING ON OPTIN; MULTI; {,"caching":true}`,
		},
		{name: "redirected cache", requests: "CLIENT TRACKING ON REDIRECT 5", replies: "+OK", state: "closed"},
		{name: "unknown setting", requests: "CLIENT NOVELTY ON", replies: "+OK", state: "closed"},
		{name: "renamed SELECT", requests: "b840fc02d524045429941cc15f59e41cb7be6c52 2", replies: "+OK", state: "closed"},
		{name: "renamed AUTH", requests: "LOGIN u p; GET a", replies: "+OK $-1", state: "closed"},
		{name: "short ones", requests: "set a 1; INCR n; FT.DROPINDEX i; FCALL f 0", replies: "+OK :1 +OK +OK", state: "{}"},
		{name: "refused setting", requests: "CLIENT NOVELTY ON", replies: "-ERR", state: "{}"},
		{name: "quit", requests: "QUIT", replies: "+OK", state: "closed"},
		{name: "monitor", requests: "PING; MONITOR; PING", replies: "+PONG +OK +seen +PONG", state: "closed"},
		{name: "silent", requests: "CLIENT REPLY SKIP; INCR n; PING", replies: "+PONG", state: "closed"},
		{name: "reply without a request", requests: "PING", replies: "+PONG -ERR +more", state: "closed"},
		{name: "no RESP", requests: "PING", replies: "HTTP/1.1·400", state: "closed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			requests, replies := encode(c.requests), wire(c.replies)
			for _, piece := range []int{1, 2, 7, 1 << 20} {
				if c.name == "no RESP" && piece < len(replies) {
					continue
				}
				r := newRig(t, new(Shared), piece)
				r.send(requests)
				r.answer(replies)
				r.now += 3 * time.Second
				state, forClient := r.handOver(), replies
				if c.withheld != "" {
					forClient = strings.TrimSuffix(replies, wire(c.withheld))
				}
				if state != c.state || r.toServer != requests || r.toClient != forClient {
					t.Fatalf("in pieces of %d: state %s, to the server %q, to the client %q", piece, state, r.toServer, r.toClient)
				}
				if again := requests[r.frames.Progress.Taken:]; state != "closed" && again != "" != (c.again != "") ||
					c.again != "" && again != encode(c.again) {
					t.Fatalf("the next server gets %q", again)
				}
			}
		})
	}
}

func TestPasswordThatOnlyTheFleetNeedsIsAcceptedAndCarried(t *testing.T) {
	t.Parallel()
	r := newRig(t, new(Shared), 5)
	r.send(encode("AUTH p"))
	r.answer(needsNoPassword + " configured\r\n")
	if state := r.handOver(); state != "AUTH default p; {}" || r.toClient != keep.OK {
		t.Errorf("the state is %s, and the client gets %q", state, r.toClient)
	}
}

func TestLongRequestPassesInPieces(t *testing.T) {
	t.Parallel()
	long := encode("SET a " + strings.Repeat("x", 3*inspectedMax))
	begin := func(before, replies string) *rig {
		r := newRig(t, new(Shared), 50_000)
		r.send(encode(before) + long[:len(long)-1])
		r.answer(wire(replies))
		if sent := len(r.toServer); sent < 2*inspectedMax {
			t.Fatalf("the server has only %d bytes", sent)
		}
		return r
	}
	r := begin("PING", "+PONG")
	if state := r.handOver(); state != "{}" || r.frames.Progress.Taken != uint64(len(encode("PING"))) {
		t.Errorf("an incomplete request: state %s, %+v", state, r.frames.Progress)
	}

	r = begin("MULTI", "+OK")
	r.send("\n")
	r.answer(wire("+QUEUED"))
	if r.handOver() != "closed" {
		t.Error("a transaction moves without its long request")
	}
	r.Hold(nil, true, 0)
	r.send(encode("EXEC") + long)
	r.answer(wire("*1 +OK"))
	all := encode("MULTI") + long + encode("EXEC")
	if !r.IsStopped() || r.handOver() != "{}" || r.toServer != all || r.frames.Progress.Taken != uint64(len(all)) {
		t.Errorf("after the transaction: %+v", r.frames.Progress)
	}
}

func TestOnlyRepeatableRequestsPassAHold(t *testing.T) {
	t.Parallel()
	passed, held := encode("AUTH p; GET a; GET b"), encode("INCR n; GET n")
	begin := func(piece int) *rig {
		r := newRig(t, new(Shared), piece)
		r.Hold(nil, true, 0)
		r.send(passed + held)
		r.answer(wire("+OK $1 a"))
		if r.toServer != passed || !r.IsStopped() {
			t.Fatalf("the server gets %q", r.toServer)
		}
		return r
	}
	for _, piece := range []int{1, 1 << 20} {
		r := begin(piece)
		if state := r.handOver(); state != "AUTH p; {}" || (passed + held)[r.frames.Progress.Taken:] != encode("GET b")+held {
			t.Errorf("the state is %s, and %d bytes are taken", state, r.frames.Progress.Taken)
		}
		r = begin(piece)
		r.answer("$1\r\n")
		if r.handOver() != "closed" {
			t.Error("a session moves in the middle of a reply")
		}
		if released := begin(piece).Hold(nil, false, 0); string(released) != held {
			t.Errorf("after the hold the server gets %q", released)
		}
	}
}

func TestWithheldErrorPassesIfThePrimaryStays(t *testing.T) {
	t.Parallel()
	r := newRig(t, new(Shared), 1<<20)
	replies := wire("-ERR·Error·running·script:·-READONLY·You·can't·write :1 -READONLY·You·can't·write")
	r.send(encode("EVAL x 0; DBSIZE; INCR n"))
	r.answer(replies)
	r.take(r.PassOverdue(nil, WithholdMax-1))
	if r.toClient != "" {
		t.Fatalf("the client gets %q at once", r.toClient)
	}
	r.take(r.PassOverdue(nil, WithholdMax))
	if r.toClient != replies || !r.frames.Progress.Flags.Has(keep.Idle) {
		t.Fatalf("the client has %q", r.toClient)
	}
}

func TestScriptIsFetchedByItsDigest(t *testing.T) {
	t.Parallel()
	shared := new(Shared)
	first, second := newRig(t, shared, 3), newRig(t, shared, 3)
	var asked string
	for _, r := range []*rig{first, second} {
		r.send(encode("EVALSHA " + digestOfA + " 0"))
		if _, isDone := r.AskForScripts(nil, 0); isDone {
			t.Fatal("it asks behind a request that may block")
		}
		r.answer(wire(":1"))
		requests, _ := r.AskForScripts(nil, 0)
		asked += string(requests)
	}
	first.answer(wire("$1 a"))
	if state := second.handOver(); asked != encode("SCRIPT SHOW "+digestOfA) || first.toClient != wire(":1") ||
		state != "SCRIPT LOAD a; {}" {
		t.Errorf("it asks %q, the client gets %q, and the state is %s", asked, first.toClient, state)
	}
}

func TestOnlyAFewIdleSessionsCarryOneScript(t *testing.T) {
	t.Parallel()
	shared := new(Shared)
	carries := func(held string) bool {
		r := newRig(t, shared, 100)
		r.send(encode("EVAL a 0"))
		r.answer(wire(":1"))
		r.Hold(nil, true, 0)
		r.send(held)
		return strings.Contains(r.handOver(), "SCRIPT LOAD")
	}
	for i := range 2 * carriersMax {
		if carries("") != (i < carriersMax) {
			t.Errorf("idle session %d carries the script: %t", i, i >= carriersMax)
		}
	}
	if !carries(encode("MULTI")) {
		t.Error("a session that waits counts on others")
	}
}

func TestArrival(t *testing.T) {
	t.Parallel()
	const subscribed = "*3 $9 subscribe $1 a :1"
	for _, c := range []struct {
		name, state, replies string
		isLate, isLost       bool
		refusal              resp.Error
		// The client then sends requests, which the server must get as amended.
		requests, amended, answers, toClient string
	}{
		{name: "label", state: "client CAPA redirect; SCRIPT LOAD a; KEEPSESSION {}", replies: "-ERR -NOPERM"},
		{name: "login", state: "auth u p; KEEPSESSION {}", replies: "-WRONGPASS", refusal: keep.ErrCommand},
		{name: "busy", state: "select 1; KEEPSESSION {}", replies: "-BUSY·script", refusal: keep.ErrNotPrimary},
		{name: "silent", state: `auth p; KEEPSESSION {"reply":1}`, replies: "+OK", refusal: keep.ErrCommand},
		{name: "subscriber", state: `subscribe a; KEEPSESSION {"history":"h"}`, replies: subscribed},
		{
			name: "late subscriber", state: `subscribe a; KEEPSESSION {"history":"h"}`, replies: subscribed, isLate: true,
			refusal: keep.ErrMessages,
		},
		{name: "returning subscriber", state: "subscribe a; KEEPSESSION {}", replies: subscribed, refusal: keep.ErrMessages},
		{
			name: "cache", state: "hello 3; client TRACKING ON; KEEPSESSION {}", replies: "%0 +OK",
			toClient: ">2 $10 invalidate _",
		},
		{
			name: "watch", state: `multi; SET a 1; KEEPSESSION {"watched":true}`, replies: "+OK +QUEUED",
			requests: "EXEC; MULTI; EXEC", amended: "DISCARD; MULTI; EXEC", answers: "+OK +OK *0", toClient: "*-1 +OK *0",
		},
		{
			name: "watch and select", state: `auth p; KEEPSESSION {"watched":true}`, replies: "+OK",
			requests: "MULTI; SELECT 1; EXEC", amended: "MULTI; SELECT 1; DISCARD", answers: "+OK +QUEUED +OK",
			toClient: "+OK +QUEUED *-1",
		},
		{
			name: "watch and opaque", state: `auth p; KEEPSESSION {"watched":true}`, replies: "+OK",
			requests: "MULTI; CLIENT REPLY SKIP; EXEC", amended: "MULTI", isLost: true,
		},
		{
			name: "watch without DISCARD", state: `multi; KEEPSESSION {"watched":true}`, replies: "+OK",
			requests: "EXEC", amended: "DISCARD", answers: "-NOPERM", isLost: true,
		},
		{
			name: "unwatched", state: `auth p; KEEPSESSION {"watched":true}`, replies: "+OK",
			requests: "UNWATCH; MULTI; EXEC", amended: "UNWATCH; MULTI; EXEC", answers: "+OK +OK *0", toClient: "+OK +OK *0",
		},
		{
			name: "timeout", state: `auth p; KEEPSESSION {"wait_ms":1500}`, replies: "+OK",
			requests: "BLPOP l 9; BLPOP l 9", amended: "BLPOP l 1.5; BLPOP l 9", answers: "*-1", toClient: "*-1",
		},
		{
			name: "cursor", state: "auth p; KEEPSESSION {}", replies: "+OK",
			requests: "SCAN 1073741830; HSCAN h 1073741830; SCAN 6", amended: "SCAN 0; HSCAN h 0; SCAN 6",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := resumingRig(t, c.state)
			if c.isLate {
				r.now = time.Second
			}
			r.answer(wire(c.replies))
			want := keep.OK
			if c.refusal != "" {
				want = "-" + string(c.refusal) + "\r\n"
			}
			if r.handshake != want || strings.Contains(r.toServer, keep.Command) {
				t.Fatalf("the session gets %q, and the server %q", r.handshake, r.toServer)
			}
			r.toServer = ""
			if c.requests != "" {
				r.send(encode(c.requests))
				if r.toServer != encode(c.amended) {
					t.Errorf("the server gets %q", r.toServer)
				}
			}
			if c.answers != "" {
				r.answer(wire(c.answers))
			}
			if strings.TrimSpace(r.toClient) != strings.TrimSpace(wire(c.toClient)) || r.IsLost() != c.isLost {
				t.Errorf("the client gets %q, and is closed: %t", r.toClient, r.IsLost())
			}
		})
	}
}

func TestForwardingAllocatesNothing(t *testing.T) {
	r := newRig(t, new(Shared), 1<<20)
	requests := []byte(encode("GET a; EVALSHA " + digestOfA + " 0; EVAL a 0; MULTI; SET a 1; EXEC; BLPOP l 1"))
	replies := []byte(wire("$1 a :1 :1 +OK +QUEUED *1 +OK *-1"))
	var scratch []byte
	if allocations := testing.AllocsPerRun(100, func() {
		scratch = r.Requests(scratch[:0], requests, 0)
		scratch = r.Report(r.Replies(scratch[:0], replies, 0), false)
	}); allocations != 0 {
		t.Errorf("%v allocations for each batch", allocations)
	}
}

// FuzzForwarding wants each side to get a beginning of what the other has sent, whatever that is.
func FuzzForwarding(f *testing.F) {
	f.Add(encode("HELLO 3 AUTH u p; SUBSCRIBE a; MULTI; EVAL a 0; EXEC"),
		wire("%0 >3 $9 subscribe $1 a :1 +OK +QUEUED *0"), 3)
	f.Add("PING\r\n\r\nBLPOP 'a' 1\r\n#\r\n", wire("+PONG "+unblockedLine), 1)
	f.Add(encode("UNSUBSCRIBE; CLIENT; SCRIPT LOAD; XREAD BLOCK; CLIENT SETINFO"), wire("+OK +OK +OK +OK +OK"), 100)
	f.Fuzz(func(t *testing.T, requests, replies string, piece int) {
		requests = strings.ReplaceAll(strings.ToUpper(requests), "SCAN", "SPAN") // A cursor may be replaced.
		replies = strings.ReplaceAll(replies, needsNoPassword, "-ERR")           // That one becomes an OK.
		r := newRig(t, new(Shared), 1+max(piece, 0)%100)
		r.send(requests)
		r.answer(replies)
		if !strings.HasPrefix(requests, r.toServer) || !strings.HasPrefix(replies, r.toClient) {
			t.Fatalf("the server gets %q, and the client %q", r.toServer, r.toClient)
		}
		if r.handOver() != "closed" && r.frames.Progress.Taken > uint64(len(requests)) {
			t.Fatalf("%d bytes are taken", r.frames.Progress.Taken)
		}
	})
}

func TestBulkLoadTakesAFewBytesARequest(t *testing.T) {
	t.Parallel()
	const rounds, requestsEach = 300_000, 4
	r := newRig(t, new(Shared), 1<<20)
	r.send(strings.Repeat(encode("MULTI; SET key value; EXPIRE key 100; EXEC"), rounds))
	if packed, copied := len(r.pending.packed), r.pending.texts.Unread(); packed > 3*rounds*requestsEach ||
		copied > transactionMax+100 {
		t.Errorf("the queue takes %d bytes, and the copies %d", packed, copied)
	}
	r.answer(strings.Repeat(wire("+OK +QUEUED +QUEUED *2 +OK :1"), rounds))
	if state := r.handOver(); state != "{}" || r.frames.Progress.Taken != uint64(len(r.toServer)) {
		t.Errorf("the state is %s, and %d bytes are taken", state, r.frames.Progress.Taken)
	}
}

func TestSubscriberOfKeyEventsDoesNotGoBack(t *testing.T) {
	t.Parallel()
	for request, isAccepted := range map[string]bool{
		"SUBSCRIBE news": true, "PSUBSCRIBE /0.celery*": true, "SUBSCRIBE __keyevent@0__:expired": false,
		"PSUBSCRIBE __key*__:*": false, "PSUBSCRIBE *": false, "PSUBSCRIBE _?key*": false,
	} {
		r := resumingRig(t, request+`; KEEPSESSION {"history":"h"}`)
		r.answer(wire("*3 +" + strings.ToLower(strings.Fields(request)[0]) + " $1 x :1"))
		if r.isAccepted != isAccepted || r.handshake == "" {
			t.Errorf("%s: the answer is %q", request, r.handshake)
		}
	}
}
