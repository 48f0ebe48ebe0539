// Package calls generates random calls of data commands from their declarations, as an application might send them.
// Each data type mostly uses its own keys, so that values grow and commands work on what earlier commands have left. A
// new command is included as soon as its family is listed.
package calls

import (
	"math/rand/v2"
	"slices"
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/command/commandtest"
	"valkey/server/commands/families"
	"valkey/testenv"
)

// groups are the command groups that operate on data.
var groups = []command.Group{
	command.GroupBitmap, command.GroupGeneric, command.GroupGeo, command.GroupHash, command.GroupHyperloglog,
	command.GroupList, command.GroupSet, command.GroupSortedSet, command.GroupStream, command.GroupString,
}

// never lists the commands that are never generated, because they need another server or leave little data to compare.
var never = strings.Fields(`migrate wait waitaof flushall flushdb swapdb`)

// Blocking are commands that may wait.
var Blocking = strings.Fields(`blpop brpop blmove blmpop brpoplpush bzpopmin bzpopmax bzmpop`)

// Chancy are the nondeterministic commands, whose effect depends on randomness, the clock or hash table order. After
// them, only a server's replicas and files must agree with it; an independent server need not.
var Chancy = slices.Concat(Random, Scans, []string{"sort", "sort_ro"})

// Random are the commands whose effect depends on randomness or the clock.
var Random = strings.Fields(`spop srandmember hrandfield zrandmember randomkey expire pexpire hexpire hpexpire`)

// Scans are the commands that have a cursor.
var Scans = strings.Fields(`scan sscan hscan zscan`)

// adding are the commands that add elements. They are drawn addingWeight times as often, so that values grow.
var adding = strings.Fields(`hset sadd zadd rpush lpush xadd geoadd xreadgroup`)

const addingWeight = 8

// Generator generates random calls, reproducibly for a given seed.
type Generator struct {
	rand  *rand.Rand
	gen   *commandtest.Generator
	decls []*command.Decl
	// decl declares the command that is being generated.
	decl *command.Decl
	// id is the highest stream entry id generated so far.
	id int
	// waits says that generated calls may have the BLOCK option.
	waits bool
	// edge is set if the latest geo position lies at an edge of the map.
	edge bool
	// redis8 allows the options of Redis 8.
	redis8 bool
}

// New returns a generator that omits the commands whose full names are in without. Its calls can be sent as they are.
func New(seed uint64, without ...string) *Generator {
	g := NewRaw(seed, slices.Concat(without, Blocking, []string{"restore"})...)
	g.waits = false
	return g
}

// NewRaw is like New, but includes calls that the caller must handle specially: blocking calls, and RESTORE, which has
// a key name in place of its payload.
func NewRaw(seed uint64, without ...string) *Generator { return newGenerator(seed, false, without) }

// NewRedis8 is New with the commands and options of Redis 8 as well.
func NewRedis8(seed uint64, without ...string) *Generator {
	g := newGenerator(seed, true, slices.Concat(without, Blocking, []string{"restore"}))
	g.waits = false
	return g
}

// Only restricts the generator to the commands with the given full names.
func (g *Generator) Only(names ...string) *Generator {
	g.decls = slices.DeleteFunc(g.decls, func(d *command.Decl) bool { return !slices.Contains(names, d.FullName) })
	return g
}

// narrow returns args without the options that the other server lacks, judged by the version that introduced each.
func narrow(args []command.Arg, lacks func(since string) bool) (kept []command.Arg) {
	for _, a := range args {
		if !lacks(a.Since) {
			a.Args = narrow(a.Args, lacks)
			kept = append(kept, a)
		}
	}
	return kept
}

func newGenerator(seed uint64, redis8 bool, without []string) *Generator {
	g := &Generator{rand: rand.New(rand.NewPCG(seed, 1)), gen: commandtest.NewGenerator(seed), waits: true}
	g.redis8 = redis8
	g.gen.Word = g.word
	table := command.NewTable(families.All()...)
	lacks := func(since string) bool {
		return testenv.SinceValkey92(since) || testenv.AfterRedis86(since) || !redis8 && testenv.SinceRedis8(since)
	}
	for id := range table.Len() {
		d := new(*table.Decl(id))
		d.Args = narrow(d.Args, lacks)
		switch {
		case !slices.Contains(groups, d.Group), d.IsContainer(), lacks(d.Since):
		case slices.Contains(never, d.FullName), slices.Contains(without, d.FullName):
		case slices.Contains(adding, d.FullName):
			g.decls = append(g.decls, slices.Repeat([]*command.Decl{d}, addingWeight)...)
		default:
			g.decls = append(g.decls, d)
		}
	}
	return g
}

// Next is the next call.
func (g *Generator) Next() (call []any) {
	g.decl = pick(g, g.decls...)
	// Generic commands such as DEL destroy what the others build, so draw them less often.
	for g.decl.Group == command.GroupGeneric && !g.oneIn(4) {
		g.decl = pick(g, g.decls...)
	}
	for _, a := range g.gen.Valid(g.decl) {
		switch word := string(a); {
		case strings.EqualFold(word, "storedist"):
			call = append(call, "asc") // Avoid STOREDIST: servers may round a distance differently in its last bit.
		case strings.EqualFold(word, "block") && !g.waits:
			call = append(call, "count")
		case strings.EqualFold(word, "ifeq") && g.redis8 && g.oneIn(2):
			call = append(call, "ifne") // SET's declaration does not list IFNE.
		case word == "*" && g.decl.Name == "xadd":
			call = append(call, g.nextID())
		default:
			call = append(call, word)
		}
	}
	return call
}

func (g *Generator) oneIn(n int) bool { return g.rand.IntN(n) == 0 }

func pick[T any](g *Generator, from ...T) T { return from[g.rand.IntN(len(from))] }
