package follow

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/rs/zerolog"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/archive/place"
	"valkey/archive/replay"
	"valkey/cli/client"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/protocol/archival"
)

// memory is a place. A nil object is in cold storage.
type memory struct {
	mu      sync.Mutex
	objects map[string][]byte
	// beforeGet, unless nil, is called without the lock.
	beforeGet    func(name string)
	keepsForever bool
	// cutsOff has the bytes that the downloads of some objects lack.
	cutsOff map[string]int
	// isFull, unless nil, says whether the next object is refused.
	isFull func() bool
	// forbids, unless empty, begins the folders that may not be listed.
	forbids string
}

func (*memory) String() string                          { return "memory" }
func (*memory) Prepare(context.Context) (string, error) { return "1", nil }

func (m *memory) Put(_ context.Context, name string, content *io.SectionReader) (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isFull != nil && m.isFull() {
		return errors.New("no space is left")
	}
	m.objects[name], err = io.ReadAll(content)
	return err
}

func (m *memory) Get(_ context.Context, name string) (io.ReadCloser, error) {
	if m.beforeGet != nil {
		m.beforeGet(name)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch content, ok := m.objects[name]; {
	case !ok:
		return nil, fs.ErrNotExist
	case content == nil:
		return nil, place.ErrUnreadable
	default:
		return io.NopCloser(bytes.NewReader(content[:max(len(content)-m.cutsOff[name], 0)])), nil
	}
}

func (m *memory) List(_ context.Context, folder string) (entries []place.Entry, err error) {
	if m.forbids != "" && strings.HasPrefix(folder, m.forbids) {
		return nil, errors.New("access is denied")
	}
	for _, name := range m.names("") {
		if rest, ok := strings.CutPrefix("/"+name, strings.TrimSuffix("/"+folder, "/")+"/"); ok {
			first, _, isFolder := strings.Cut(rest, "/")
			entries = append(entries, place.Entry{Name: first, IsFolder: isFolder})
			if !isFolder {
				entries[len(entries)-1].Bytes = m.size(name)
			}
		}
	}
	return slices.Compact(entries), nil
}

func (m *memory) Delete(_ context.Context, names []string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.keepsForever {
		return errors.New("deletion is denied")
	}
	for _, name := range names {
		delete(m.objects, name)
	}
	return nil
}

func (m *memory) size(name string) int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return int64(len(m.objects[name]))
}

// names returns the sorted names that contain part.
func (m *memory) names(part string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := slices.Sorted(maps.Keys(m.objects))
	return slices.DeleteFunc(all, func(name string) bool { return !strings.Contains(name, part) })
}

// A world's fleet makes one step every stepSeconds, so that few steps fill some hours. Each adds a key, and renames
// another, which fails if a step is replayed twice or not at all. Every baseSteps there is a base, with other users.
const (
	firstSecond = 1_700_000_000
	stepSeconds = 290
	baseSteps   = 14
	lastStep    = 2*baseSteps + 5
	fleetName   = "fleet"
)

func secondOf(step int) int64 { return firstSecond + int64(step)*stepSeconds }

// world is an archive that the real cutter and uploader have written, with the keeper that looks after it.
type world struct {
	t      *testing.T
	random *rand.Rand
	place  *memory
	keys   object.Identities
	*follower
	keeper   *keeper
	settle   func()
	uploader *uploader
	// extraValue is added to the dump of each base.
	extraValue   string
	skipsUnknown bool
	// cluster makes the fleet a shard. Its dumps have no slot map, so it is restored only alone.
	cluster string
	// earlier has the histories from which the present chain descends.
	earlier map[string]int64
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newWorld(t *testing.T, seed uint64, p *memory, name string) *world {
	t.Helper()
	w := &world{t: t, random: rand.New(rand.NewPCG(seed, 0)), place: p, settle: func() {}, earlier: map[string]int64{}}
	group, err := sentinels.New("127.0.0.1:1", name, "", client.Local())
	must(t, err)
	a := &archiver{id: seed<<1 | 1, spool: &spool{folder: t.TempDir(), limit: 1 << 30}}
	a.pace = func(context.Context, int) {}
	a.Options = Options{
		Group: group, Place: p, Keep: 7 * 24 * time.Hour, BaseEvery: baseSteps * stepSeconds * time.Second,
		CheckEvery: time.Hour, Log: zerolog.Nop(),
	}
	a.Commands.Known, err = replay.KnownCommands(nil)
	must(t, err)
	a.Commands.Restores = []string{"RESTORE"}
	a.Commands.Kinds, err = replay.KnownKinds()
	must(t, err)
	if w.random.IntN(2) == 0 {
		key, err := age.GenerateX25519Identity() //nolint:staticcheck // Thousands of objects need a quick kind of key.
		must(t, err)
		w.keys, a.Recipients = object.Identities{key}, object.Recipients{key.Recipient()}
	}
	w.follower, w.uploader = newFollower(a, name), &uploader{to: p, spool: a.spool}
	w.chain = w.newChain(object.ChainName(name, time.Unix(firstSecond, 0), uint32(seed)), object.Segment{})
	w.chain.last.History, w.chain.last.Writer = fmt.Sprintf("%040x", a.id), a.id
	w.keeper = &keeper{
		archiver: a, group: group, chain: w.chain.name, progress: w.chain.progress, health: w.chain.health,
		sums: &w.sums, keepSeconds: seconds(a.Keep), log: a.Log,
	}
	t.Cleanup(func() { w.chain.releaseFile() })
	return w
}

// run archives the steps from first to last. extra has further commands for some of them.
func (w *world) run(first, last int, extra map[int]string) *world {
	for step := first; step <= last; step++ {
		w.follow(stamp(secondOf(step)) + wire(fmt.Sprintf("SET key:%d v", step)))
		if step > 0 {
			w.follow(wire(fmt.Sprintf("RENAME at:%d at:%d", step-1, step)))
		}
		if extra[step] != "" {
			w.follow(extra[step])
		}
		if step%baseSteps == 0 && step <= lastStep {
			w.addBase(step)
		}
	}
	w.follow(stamp(secondOf(last) + 1))
	w.upload()
	return w
}

// beginAnew goes on with a new chain from an offset of the present one.
func (w *world) beginAnew(offset int64, history string) {
	w.earlier = map[string]int64{w.chain.last.History: offset}
	w.chain.releaseFile()
	w.chain = w.newChain(object.ChainName(fleetName, time.Unix(offset, 0), 0), object.Segment{End: offset})
	w.chain.last.History = history
	w.keeper.chain, w.keeper.progress, w.keeper.health = w.chain.name, w.chain.progress, w.chain.health
}

func (w *world) follow(stream string) {
	if err := cutStream(strings.NewReader(stream), w.chain.last, w.Commands, w.chain); !errors.Is(err, io.EOF) {
		w.t.Fatal(err)
	}
}

// upload empties the outbox, sometimes as if the place were slow. The stream then goes on from what the place has, as
// for an archiver that takes over.
func (w *world) upload() {
	for batch, whole := w.outbox.take(false); batch != nil; batch, whole = w.outbox.take(w.random.IntN(40) == 0) {
		w.uploader.store(w.t.Context(), batch, whole)
	}
	if all := w.place.names(w.chain.name + "/log/"); len(all) > 0 {
		w.chain.last, _ = object.ParseSegment(path.Base(slices.Max(all)))
	}
}

func usersOf(step int) string { return fmt.Sprintf("user of-%d on\n", step/baseSteps) }

func (w *world) addBase(step int) {
	must(w.t, w.chain.storeUsers(secondOf(step)*1e6, []byte(usersOf(step))))
	w.upload()
	dump := []byte("REDIS0011")
	add := func(key string) { dump = fmt.Appendf(dump, "\x00%c%s\x01v", len(key), key) }
	for i := range step + 1 {
		add(fmt.Sprint("key:", i))
	}
	add(fmt.Sprint("at:", step))
	dump = append(dump, w.extraValue...)
	dump = append(dump, "\xff\x00\x00\x00\x00\x00\x00\x00\x00"...)
	stored, err := object.Pack(dump, w.Recipients)
	must(w.t, err)
	sum, last := object.NewChecksum(), w.chain.last
	_, err = io.Copy(sum, stored)
	must(w.t, err)
	includes := maps.Clone(w.earlier)
	includes[last.History] = last.End
	b := &catalog.Base{Base: object.Base{Offset: last.End, Second: last.Second}, Description: &object.Description{
		Format: object.Format, History: last.History, Includes: includes,
		Keys: int64(step + 2), Bytes: int64(len(dump)), Checksum: sum.Sum32(), Recipients: w.Recipients.Fingerprint(),
		KeepSeconds: seconds(w.Keep), EverySeconds: seconds(w.BaseEvery), Cluster: w.cluster,
	}}
	must(w.t, (&baser{keeper: w.keeper}).upload(w.t.Context(), b, stored, time.Now()))
	w.chain.progress.addBase(b)
}

// merge merges all past hours.
func (w *world) merge() error {
	kept, _, err := newProver(w.keeper).window(w.t.Context())
	m := catalog.Merger{Checker: catalog.Checker{Pace: func(int) {}, Checksum: w.sums.of}, Settle: w.settle}
	for _, s := range kept {
		for _, hour := range s.PastHours() {
			if err == nil {
				_, err = m.Merge(w.t.Context(), s.Chain, hour)
			}
		}
	}
	return err
}

// verdict has the keeper read everything back, and audit it.
func (w *world) verdict() archival.Fault {
	ctx, p := w.t.Context(), newProver(w.keeper)
	for dueAt := (time.Time{}); dueAt.Before(time.Now()); {
		var err error
		dueAt, err = p.step(ctx)
		must(w.t, err)
	}
	must(w.t, (&auditor{keeper: w.keeper}).audit(ctx))
	return w.chain.health.verdict().Fault
}

func (w *world) reader(want replay.Request) (*replay.Reader, *strings.Builder) {
	out := new(strings.Builder)
	r := &replay.Reader{Keys: w.keys, SkipsUnknown: w.skipsUnknown, UI: report.NewConsole(out)}
	must(w.t, r.Open(w.t.Context(), w.place, want))
	return r, out
}

func (w *world) verify() error {
	want := replay.Request{Fleet: fleetName}
	r, _ := w.reader(want)
	return r.Verify(w.t.Context(), want, w.t.TempDir())
}

// restored is a state of the fleet.
type restored struct {
	// step follows from the number of keys, and second is what the reader has said.
	step   int
	second int64
	users  string
}

func (w *world) restore(want replay.Request) (got restored, err error) {
	r, _ := w.reader(want)
	choice, err := r.Choose(w.t.Context(), want)
	if err != nil {
		return got, err
	}
	data, err := r.Dump(w.t.Context(), choice, nil, "")
	if err != nil {
		return got, err
	}
	users, err := r.Users(w.t.Context(), choice)
	return restored{data.Keys - 2, choice.Second, users}, err
}
