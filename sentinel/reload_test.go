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

// reloader is a sentinel without connections whose configuration file is in memory, for testing that saved files load
// again.
type reloader struct {
	t testing.TB
	*Sentinel
	mem *vfs.Mem
	// known is the state that a fuzz target's sentinel started with.
	known *configs.Sentinel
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
	if err := r.group.Run(ended); err != nil { // Run returns at once, and the closed group refuses every request.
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

// begin creates the monitor from the loaded configuration, as a real start does.
func (r *reloader) begin() { r.monitor = monitor.New(r.settings(), r.now()) }

// feed passes an event to the monitor, and returns the commands that the monitor sends.
func (r *reloader) feed(ev monitor.Event) (sent []monitor.Send) {
	for _, a := range r.monitor.Step(ev, r.now()) {
		if s, ok := a.(monitor.Send); ok {
			sent = append(sent, s)
		}
	}
	return sent
}

// info delivers text as the primary's reply to INFO.
func (r *reloader) info(text string) {
	for _, conn := range []monitor.Conn{monitor.Commands, monitor.PubSub} {
		for id := range monitor.LinkID(8) { // The primary's link has one of the first ids.
			for _, s := range r.feed(monitor.LinkUp{Link: id, Conn: conn, LocalIP: "10.0.9.1"}) {
				if len(s.Commands) == 1 && s.Commands[0][0] == "INFO" {
					r.feed(monitor.Reply{Link: s.Link, Seq: s.Seq, Text: text})
				}
			}
			r.feed(monitor.LinkDown{Link: id, Conn: conn})
		}
	}
}

// do executes a command as if a client had sent it.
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

// check saves the configuration file and loads it again. It must load unchanged and without a warning, and a monitor
// started from it must save the same state.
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

// nasty lists awkward strings that a stranger or an operator could put in any field.
var nasty = []string{
	"", "m", "10.0.0.2", "10.0.0.2", "::1", "fe80::1%eth0", "fe80::1%\n", "host.example", "UPPER.Example", "1.2.3",
	"a b", "\"", "'", "\\", "a\r\nsentinel monitor evil 1.1.1.1 1 1", "\x00\xff", "é", "#", "0", "1", "-1",
	"6379", "65535", "65536",
	"4294967296", "549755813888", "9223372036854775807", "18446744073709551615", "1e3", " ", "yes", "no",
	ownID, "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb", "0123456789abcdef0123456789ABCDEF01234567",
	strings.Repeat("i", 1000), strings.Repeat("\"", 253), strings.Repeat("9", 400), "K", "\u212a", "\u017f", "ping",
}

func pick(r *rand.Rand) string { return nasty[r.IntN(len(nasty))] }

// randomHello returns a hello message with up to three corrupted fields.
func randomHello(r *rand.Rand) string {
	fields := []string{
		fmt.Sprintf("10.0.0.%d", r.IntN(9)), "26379", fmt.Sprintf("%040x", r.IntN(20)), "0", "m", "10.0.0.1", "6379", "0",
	}
	for range r.IntN(4) {
		fields[r.IntN(len(fields))] = pick(r)
	}
	return strings.Join(fields, ",")
}

// randomInfo returns an INFO reply that mixes valid and corrupted lines.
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

// randomSet returns a random command that changes the saved configuration.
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

// TestWhatIsSavedLoadsAgain drives sentinels into random states with hellos, INFO replies, resolved names, agreed
// addresses and operators' commands. It restarts each from the file that it saves.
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
			case n < 7 && rng.IntN(3) == 0: // Bypass the RESET command, which would need a running group.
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

// TestFullFileLoadsAgain saves and loads a file in which every primary has the maximum number of sentinels and
// replicas, with the longest names.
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

// FuzzHello publishes arbitrary hellos. The sentinel must not crash, and its saved file must load again.
func FuzzHello(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		f.Add(randomHello(rng), rng.IntN(2) == 0)
	}
	f.Fuzz(func(t *testing.T, payload string, names bool) {
		r := fuzzed(t, names)
		r.feed(monitor.HelloHeard{Payload: payload})
		r.feed(monitor.HelloHeard{Payload: "10.0.0.3" + payload}) // The same id appears at another address.
		r.checkNews()
	})
}

// FuzzInfo feeds arbitrary INFO replies from a primary and a replica.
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

// fuzzing is the sentinel that a fuzz worker process reuses across inputs.
var fuzzing *reloader

// fuzzed returns the fuzz target's sentinel, which knows one replica and one other sentinel.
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

// checkNews calls check only if the state differs from the initial one. Most inputs change nothing, and saving a file
// costs a hundred times as much as handling a hello.
func (r *reloader) checkNews() {
	if !reflect.DeepEqual(r.state(), r.known) {
		r.check()
	}
}
