package sentinel

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/vfs"
	"valkey/quorum"
	"valkey/sentinel/admission"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

const (
	reloadFile = "/srv/sentinel.conf"
	ownID      = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
)

// reloader is a sentinel that talks to nobody, and whose file is in memory.
type reloader struct {
	t testing.TB
	*Sentinel
	mem   *vfs.Mem
	known *configs.Sentinel // what a fuzz target's sentinel began with
}

func newReloader(t testing.TB, lines ...string) *reloader {
	t.Helper()
	mem := vfs.NewMem()
	if err := mem.MkdirAll("/srv", 0o755); err != nil {
		t.Fatal(err)
	}
	f, err := mem.Create(reloadFile, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	lines = append(lines, "loglevel nothing", "sentinel monitor m 10.0.0.1 6379 2", "sentinel myid "+ownID)
	if _, err := f.Write([]byte(strings.Join(lines, "\n"))); err != nil {
		t.Fatal(err)
	}
	r := &reloader{t: t, mem: mem}
	r.Sentinel, err = New(Options{Config: r.load(), Version: "9.1.2", Build: "test"})
	if err != nil {
		t.Fatal(err)
	}
	r.links.Close()
	r.pulse.s, r.pulse.timer = r.Sentinel, time.NewTimer(time.Hour)
	r.began = time.Now().Add(-time.Second)
	r.fs = mem
	r.group, err = quorum.Open(quorum.Options{
		FS: mem, Dir: reloadFile + ".quorum", ID: ownID, Machine: machine{r.Sentinel}, Log: r.log,
		Dial: r.logins.dialPeer, Applied: func() {}, Changed: func(quorum.Status) {},
	})
	if err != nil {
		t.Fatal(err)
	}
	ended, end := context.WithCancel(t.Context())
	end()
	if err := r.group.Run(ended); err != nil { // it has ended: what it is asked is refused
		t.Fatal(err)
	}
	r.ctx = ended
	r.begin()
	return r
}

func (r *reloader) load() *configs.Config {
	r.t.Helper()
	c, err := configs.Load(configs.Source{FS: r.mem, Dir: "/srv", Args: []string{reloadFile}, Sentinel: true})
	if err != nil {
		text, _ := vfs.ReadFile(r.mem, reloadFile, 1<<30)
		r.t.Fatalf("%v\n%q", err, text)
	}
	return c
}

// begin starts the monitor with what the file says, as a start does.
func (r *reloader) begin() { r.monitor = monitor.New(r.settings(), r.now()) }

// feed gives the monitor an event, and the commands that it sends.
func (r *reloader) feed(ev monitor.Event) (sent []monitor.Send) {
	for _, a := range r.monitor.Step(ev, r.now()) {
		if s, ok := a.(monitor.Send); ok {
			sent = append(sent, s)
		}
	}
	return sent
}

// info has the primary answer INFO.
func (r *reloader) info(text string) {
	for _, conn := range []monitor.Conn{monitor.Commands, monitor.PubSub} {
		for id := range monitor.LinkID(8) { // the primary's link is the first
			for _, s := range r.feed(monitor.LinkUp{Link: id, Conn: conn, LocalIP: "10.0.9.1"}) {
				if len(s.Commands) == 1 && s.Commands[0][0] == "INFO" {
					r.feed(monitor.Reply{Link: s.Link, Seq: s.Seq, Text: text})
				}
			}
			r.feed(monitor.LinkDown{Link: id, Conn: conn})
		}
	}
}

// do executes a command as a client's.
func (r *reloader) do(words ...string) {
	cl := &session.Client{}
	r.front.LogInDefault(cl)
	cl.W.Proto = 2
	cmd := &netloop.Command{Size: 50}
	for _, w := range words {
		cmd.Args = append(cmd.Args, []byte(w))
	}
	e, known := r.table.Lookup(cmd.Args)
	r.execute(cl, e, known, admission.Pass, cmd)
	r.saving.waiters = nil
}

// check saves, loads and compares: what was written is read without a warning, as it was, and a monitor that begins
// with it would write the same.
func (r *reloader) check() {
	r.t.Helper()
	next := *r.config
	next.Sentinel = r.state()
	users := r.config.UserLines()
	next.UserLines = func() []string { return users }
	if err := next.Rewrite(r.mem, reloadFile); err != nil {
		r.t.Fatal(err)
	}
	back := r.load()
	want := *next.Sentinel
	want.Primaries = append([]configs.MonitoredPrimary(nil), want.Primaries...)
	for i := range want.Primaries {
		// No line is added that a stock sentinel would refuse.
		want.Primaries[i].MaxLagBytes, want.Primaries[i].CrashAfter = 0, 0
	}
	if len(back.Warnings) != 0 || !reflect.DeepEqual(*back.Sentinel, want) {
		text, _ := vfs.ReadFile(r.mem, reloadFile, 1<<30)
		r.t.Fatalf("dropped %q\n got %+v\nwant %+v\nfile %q", back.Warnings, *back.Sentinel, want, text)
	}
	again := &Sentinel{config: back}
	again.front.Open(session.Options{Config: back, Commands: &r.table.Catalog, Host: host{again}, Owner: owner{again}})
	if err := shell.ConfigureUsers(&again.front); err != nil || !slices.Equal(back.UserLines(), users) {
		r.t.Fatalf("users %q become %q, %v", users, back.UserLines(), err)
	}
	again.monitor = monitor.New(again.settings(), time.Second)
	got := again.state()
	for _, list := range [][]configs.MonitoredPrimary{got.Primaries, want.Primaries} {
		for i := range list {
			slices.SortFunc(list[i].Replicas, func(a, b configs.HostPort) int {
				return cmp.Or(strings.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port))
			})
		}
	}
	if !reflect.DeepEqual(*got, want) {
		r.t.Fatalf("a second start has\n got %+v\nwant %+v", *got, want)
	}
}

// words are what a stranger or an operator may put anywhere.
var nasty = []string{
	"", "m", "10.0.0.2", "10.0.0.2", "::1", "fe80::1%eth0", "fe80::1%\n", "host.example", "UPPER.Example", "1.2.3",
	"a b", "\"", "'", "\\", "a\r\nsentinel monitor evil 1.1.1.1 1 1", "\x00\xff", "é", "#", "0", "1", "-1",
	"6379", "65535", "65536",
	"4294967296", "549755813888", "9223372036854775807", "18446744073709551615", "1e3", " ", "yes", "no",
	ownID, "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb", "0123456789abcdef0123456789ABCDEF01234567",
	strings.Repeat("i", 1000), strings.Repeat("\"", 253), strings.Repeat("9", 400), "K", "\u212a", "\u017f", "ping",
}

func pick(r *rand.Rand) string { return nasty[r.IntN(len(nasty))] }

// randomHello is a hello of which some fields are as they should be.
func randomHello(r *rand.Rand) string {
	fields := []string{
		fmt.Sprintf("10.0.0.%d", r.IntN(9)), "26379", fmt.Sprintf("%040x", r.IntN(20)), "0", "m", "10.0.0.1", "6379", "0",
	}
	for range r.IntN(4) {
		fields[r.IntN(len(fields))] = pick(r)
	}
	return strings.Join(fields, ",")
}

// randomInfo is an INFO of which some lines are as they should be.
func randomInfo(r *rand.Rand) string {
	lines := []string{
		"run_id:" + fmt.Sprintf("%040x", r.IntN(3)), "role:" + [...]string{"master", "slave"}[r.IntN(2)],
		fmt.Sprintf("slave0:ip=10.0.1.%d,port=%d,state=online", r.IntN(20), r.IntN(3)),
		"slave1:ip=" + pick(r) + ",port=" + pick(r), "slave2:" + pick(r) + "," + pick(r) + ",online",
		"master_host:" + pick(r), "master_port:" + pick(r), "role_epoch:" + pick(r), "master_replid:" + pick(r),
		"slave_repl_offset:" + pick(r), "master_link_down_since_seconds:" + pick(r), "slave_priority:" + pick(r), pick(r),
	}
	r.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
	return strings.Join(lines, "\r\n")
}

// randomSet is a command that changes what the file says.
func randomSet(r *rand.Rand) []string {
	options := []string{
		"down-after-milliseconds", "failover-timeout", "parallel-syncs", "quorum", "max-lag-bytes", "auth-pass", "auth-user",
		"primary-reboot-down-after-period", "rename-command", "notification-script", "crash-after-milliseconds",
	}
	global := []string{
		"resolve-hostnames", "announce-hostnames", "announce-ip", "announce-port", "sentinel-user", "sentinel-pass",
	}
	switch r.IntN(10) {
	case 9:
		return []string{"ACL", "SETUSER", pick(r), [...]string{"~", ">", "&", "(+get ~"}[r.IntN(4)] + pick(r)}
	case 0:
		return []string{"SENTINEL", "MONITOR", pick(r), pick(r), "6379", "2"}
	case 1:
		return []string{"SENTINEL", "REMOVE", pick(r)}
	case 2:
		return []string{"SENTINEL", "SET", "m", "quorum", pick(r)}
	case 3, 4:
		return []string{"SENTINEL", "CONFIG", "SET", global[r.IntN(len(global))], pick(r)}
	case 5:
		return []string{"SENTINEL", "IS-MASTER-DOWN-BY-ADDR", "10.0.0.1", "6379", pick(r), pick(r)}
	default:
		words := []string{"SENTINEL", "SET", "m", options[r.IntN(len(options))], pick(r)}
		if words[3] == "rename-command" {
			words = append(words, pick(r))
		}
		return words
	}
}

// TestWhatIsSavedLoadsAgain brings sentinels into random states, by hellos, INFOs, names that resolve, addresses that
// the group agrees on and operators' commands, and starts each again from the file that it writes.
func TestWhatIsSavedLoadsAgain(t *testing.T) {
	for seed := range uint64(150) {
		rng := rand.New(rand.NewPCG(seed, 7))
		r := newReloader(t, "sentinel resolve-hostnames "+[...]string{"yes", "no"}[seed%2])
		for range 60 {
			switch n := rng.IntN(10); {
			case n < 3:
				r.feed(monitor.HelloHeard{Payload: randomHello(rng)})
			case n < 5:
				r.info(randomInfo(rng))
			case n < 6:
				r.feed(monitor.Resolved{Host: pick(rng), IP: "10.0.0.7"})
			case n < 7 && rng.IntN(3) == 0: // without the command's request to the group, which is not there
				r.feed(monitor.ResetPrimaries{Names: r.monitor.Names()})
			case n < 7:
				p := &ledger.Primary{
					Ref: ledger.Ref{Name: "m"}, Addr: ledger.Addr{Host: pick(rng), Port: 6379}, Watchers: []string{ownID},
					ConfigEpoch: ledger.Epoch(rng.IntN(1000)),
				}
				r.feed(monitor.Restored{Epoch: p.ConfigEpoch, Primaries: []*ledger.Primary{p}})
			default:
				r.do(randomSet(rng)...)
			}
			if rng.IntN(4) == 0 {
				r.check()
			}
			if rng.IntN(40) == 0 {
				r.config.Sentinel = r.load().Sentinel
				r.begin()
			}
		}
		r.check()
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// TestFullFileLoadsAgain has every primary know as many sentinels and replicas as may be, under the longest names.
func TestFullFileLoadsAgain(t *testing.T) {
	r := newReloader(t, "sentinel resolve-hostnames yes")
	for n := range 3 {
		name := fmt.Sprintf("%s%02d", strings.Repeat("\xff", 998), n)
		r.do("SENTINEL", "MONITOR", name, "10.0.0.1", "6379", "2")
		for k := range 1000 {
			host := fmt.Sprintf("%s%03d", strings.Repeat("h", 250), k)
			r.feed(monitor.HelloHeard{Payload: fmt.Sprintf("%s,65535,%040x,0,%s,10.0.0.1,6379,0", host, n<<16+k, name)})
		}
	}
	r.check()
	if text, err := vfs.ReadFile(r.mem, reloadFile, 1<<30); err != nil || len(text) < 1<<20 {
		t.Errorf("the file has %d bytes, %v", len(text), err)
	}
}

// FuzzHello publishes anything: no sentinel ends, and the file of each loads again.
func FuzzHello(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		f.Add(randomHello(rng), rng.IntN(2) == 0)
	}
	f.Fuzz(func(t *testing.T, payload string, names bool) {
		r := fuzzed(t, names)
		r.feed(monitor.HelloHeard{Payload: payload})
		r.feed(monitor.HelloHeard{Payload: "10.0.0.3" + payload}) // as if an id had moved
		r.checkNews()
	})
}

// FuzzInfo has a primary and a replica say anything in INFO.
func FuzzInfo(f *testing.F) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 20 {
		f.Add(randomInfo(rng), rng.IntN(2) == 0)
	}
	f.Fuzz(func(t *testing.T, text string, names bool) {
		r := fuzzed(t, names)
		r.info(text)
		r.checkNews()
	})
}

// fuzzing is the sentinel that each process of a fuzz target keeps.
var fuzzing *reloader

// fuzzed is a sentinel that knows a replica and a sentinel.
func fuzzed(t testing.TB, names bool) *reloader {
	t.Helper()
	if fuzzing == nil {
		fuzzing = newReloader(t, "sentinel known-replica m 10.0.0.2 6379",
			"sentinel known-sentinel m 10.0.0.3 26379 "+strings.Repeat("b", 40))
	}
	fuzzing.t, fuzzing.config.Sentinel.ResolveHostnames = t, names
	fuzzing.begin()
	fuzzing.known = fuzzing.state()
	return fuzzing
}

// checkNews checks a state that is another one than the sentinel began with. Most inputs change nothing, and a file
// costs a hundred times as much as a hello.
func (r *reloader) checkNews() {
	if !reflect.DeepEqual(r.state(), r.known) {
		r.check()
	}
}
