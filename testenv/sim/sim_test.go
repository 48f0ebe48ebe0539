package sim

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/frontend/timers"
	"valkey/testenv/virtual"
)

var (
	seeds = flag.Int("seeds", 25, "how many seeds TestSeeds runs")
	first = flag.Uint64("seed", 1, "the first of them")
	all   = flag.Bool("all", false, "go on after a seed that fails, and tell of each in a line")
	only  = flag.String("only", "", "the one check that fails a seed, to show that it finds a fault by itself")
	deny  = flag.String("deny", "", "an exemption that does not count, to find and read the seeds that need it")
	named = flag.String("faults", "", "three of four faults that happen are among these, with commas between their names")

	allStrict = flag.Bool("sync-mode", false, "all fleets are strict; else one in five, or none with -only or -faults")
	operated  = flag.Bool("operated", false, "all fleets are strict and have an operator; else one strict fleet in four")
	allKept   = flag.Bool("kept", false, "all fleets are strict and have kept sessions; else none")
	allPairs  = flag.Bool("pair", false, "all fleets are strict and have sync-serve-alone; else none")
)

// shapeOf derives a fleet's shape from its seed. If the quorum is a minority, half of the fleets set bootstrap-expect
// to a majority, as the manual advises; the others leave the default.
func shapeOf(seed uint64) Shape { return shapeWith(seed, *allKept) }

// shapeWith is shapeOf, with kept sessions or without.
func shapeWith(seed uint64, kept bool) Shape {
	w := virtual.NewWorld(seed)
	s := Shape{
		Seed: seed, Sentinels: 2 + w.Rand.IntN(4), Primaries: 1 + w.Rand.IntN(2), Replicas: 1 + w.Rand.IntN(3),
		DownAfter: w.Between(300*time.Millisecond, 3*time.Second), Timeout: w.Between(2*time.Second, 20*time.Second),
		Stagger: w.Between(0, 3*time.Second), Loss: 0.05 * w.Rand.Float64(), Double: 0.05 * w.Rand.Float64(),
		Secret: seed%3 == 0,
	}
	if s.Quorum = 1 + w.Rand.IntN(s.Sentinels); s.Quorum <= s.Sentinels/2 {
		s.Expect = s.Sentinels/2 + 1
	}
	if *named != "" {
		s.Faults = strings.Split(*named, ",")
		for _, n := range s.Faults {
			if faultNamed(n) == nil {
				panic("no fault has the name " + n)
			}
		}
	}
	if s.Mixed = w.Chance(4) || slices.Contains(s.Faults, "swapped"); s.Mixed {
		s.Stock = w.Rand.IntN(s.Sentinels + 1)
	}
	if w.Chance(2) {
		s.Forget = w.Between(10*time.Second, 30*time.Second)
	}
	if w.Chance(2) {
		s.Expect = 0
	}
	s.Consistent = w.Chance(4)
	// Stock sentinels would merge the two fleets.
	s.Neighbour = !s.Mixed && (w.Chance(8) || slices.Contains(s.Faults, "address-reused"))
	unchosen := *only == "" && *named == ""
	isStrict := *allStrict || *allPairs || kept || seed%5 == 0 && unchosen
	s.Operated = *operated || isStrict && unchosen && virtual.NewWorld(seed<<32).Chance(4) ||
		slices.ContainsFunc(s.Faults, isStep)
	if s.Operated {
		s.Mixed, s.Stock, s.Neighbour = false, 0, false
		for _, step := range operatorFaults[everyOperator:] {
			if w.Chance(2) {
				s.Spared = append(s.Spared, step)
			}
		}
	}
	if s.Operated || isStrict {
		s.Primaries, s.Replicas = 1, 2+w.Rand.IntN(2)
		s.MinSync = 1 + w.Rand.IntN(s.Replicas-1)
		s.OlderServers = w.Chance(3)
		if w.Chance(2) {
			s.RecoverWithin = w.Between(timers.RecoverWithinMin, 3*time.Second).Truncate(time.Millisecond)
		}
	}
	s.Kept, s.Neighbour = kept, s.Neighbour && !kept
	if *allPairs {
		s = asPair(s)
	}
	return withControl(s)
}

// live runs a fleet through random faults, which in half of the seeds begin at boot. It then mends the fleet and waits
// for it to settle. It returns the first violation.
func (f *Fleet) live() error {
	f.check.promises.storm = f.Shape.MinSync > 0
	if f.Chance(2) {
		f.Run(f.Shape.Stagger + 5*time.Second)
	} else {
		for range 3 + f.Rand.IntN(6) {
			f.Break(true)
			f.Run(f.Between(0, 800*time.Millisecond))
		}
	}
	for range 6 + f.Rand.IntN(10) {
		f.Break(false)
		f.Run(f.Between(50*time.Millisecond, 6*time.Second))
	}
	if f.Shape.Operated {
		f.operate()
	}
	f.check.promises.storm = false
	f.Run(15 * time.Second)
	f.Mend()
	f.Run(time.Second)
	if f.Shape.Operated {
		f.leadBack()
	}
	why := ""
	settled := f.Until(3*time.Minute, func() bool {
		for p := range f.Shape.Primaries {
			ok, missing := f.Settled(p)
			why = missing
			if !ok {
				return false
			}
		}
		why = "the sentinels are not all voters of one group: " + f.places()
		return f.whole()
	})
	if !settled {
		f.check.failUnless(oneAnswer, splitAtBoot.when(f.check.tied()), "no peace after three minutes: %s", why)
	}
	if settled && f.Shape.MinSync > 0 {
		f.kept.rest()
		f.lastFault()
		f.kept.mustFlow()
	}
	if f.check.failed != "" {
		f.logSets()
		return errors.New(f.check.failed)
	}
	return nil
}

// TestSeeds runs one fleet per seed through faults, and checks every step. In the end, when everything is mended, the
// sentinels must agree on one primary.
func TestSeeds(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(1000)) // A fleet has little live data, but makes much garbage.
	if *deny != "" && !slices.Contains(exemptions, exemption(*deny)) {
		t.Fatalf("no exemption has the name %s", *deny)
	}
	var promotions, seized, late, forced, able, acknowledged int
	happened, exempted := map[string]int{}, map[exemption]int{}
	ran := 0
	for ; ran < *seeds || needsMoreSeeds(chosenMix(), exempted, ran); ran++ {
		seed := *first + uint64(ran)
		f := begin(t, shapeOf(seed))
		f.check.only, f.check.denied = rule(*only), exemption(*deny)
		switch err := f.live(); {
		case err == nil:
		case *all:
			t.Errorf("seed %d: %v", seed, err)
		default:
			t.Fatalf("%s\nseed %d, %+v: %v", f.Story(), seed, f.Shape, err)
		}
		c := f.check
		promotions += c.promotions
		late += c.late
		forced += len(c.forced)
		able += c.able
		seized += c.seized
		acknowledged += c.promises.acknowledged
		for name, n := range c.faults {
			happened[name] += n
		}
		f.kept.countInto(happened)
		for e, used := range c.exempted {
			if used {
				exempted[e]++
			}
		}
	}
	if *named == "" && *only == "" && *seeds >= 25 && 2*(promotions+seized) < *seeds {
		t.Fatalf("%d promotions in %d seeds: the simulation is blind", promotions+seized, *seeds)
	}
	t.Logf("%d seeds: %d promotions and %d by stock sentinels, %d orders sent late, %d groups by force, "+
		"%d times stock's rules would have failed over, %d writes acknowledged in strict mode",
		ran, promotions, seized, late, forced, able, acknowledged)
	for _, name := range sortedKeys(happened) {
		t.Logf("%-24s %d times", name, happened[name])
	}
	for _, e := range exemptions {
		t.Logf("exemption %-20s in %d seeds", e, exempted[e])
		if most := usesMax(chosenMix(), e, ran); exempted[e] > most {
			t.Errorf("%d seeds need %s, and its ceiling allows %d; -deny %[2]s finds them", exempted[e], e, most)
		}
	}
}

// docTable returns the first column of the table under a heading of doc.go, sorted.
func docTable(t *testing.T, heading string) (names []string) {
	t.Helper()
	_, section, _ := strings.Cut(read(t, "doc.go"), "// # "+heading+"\n")
	section, _, _ = strings.Cut(section, "// # ")
	for line := range strings.Lines(section) {
		if row, ok := strings.CutPrefix(line, "//\t"); ok && !strings.HasPrefix(row, " ") {
			names = append(names, strings.Fields(row)[0])
		}
	}
	slices.Sort(names)
	return names
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// declared returns the values of the string constants in a file, sorted.
func declared(t *testing.T, file string) (values []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(`(?m)^\t\w+ +\w+ = "(.+)"$`).FindAllStringSubmatch(read(t, file), -1) {
		values = append(values, m[1])
	}
	slices.Sort(values)
	return values
}

// TestTableNamesEveryExemption checks that the table in doc.go, and the list that a run prints, match the declared
// exemptions.
func TestTableNamesEveryExemption(t *testing.T) {
	have := declared(t, "exemptions.go")
	if told := docTable(t, "Exemptions"); !slices.Equal(told, have) {
		t.Errorf("the table names\n%v\nand there are\n%v", told, have)
	}
	for _, e := range have {
		if !slices.Contains(exemptions, exemption(e)) {
			t.Errorf("a run does not count %s", e)
		}
	}
}

// TestNoExemptionBypassesDeny checks that only exemptions.go, which honours -deny, records the use of an exemption.
func TestNoExemptionBypassesDeny(t *testing.T) {
	files, _ := filepath.Glob("*.go") // the pattern is valid
	assigns := regexp.MustCompile(`(?m)^\t+[^\t\n=(]*\.exempted\[.*= `)
	for _, file := range files {
		if notes := assigns.MatchString(read(t, file)); notes != (file == "exemptions.go") {
			t.Errorf("%s notes an exemption: %t", file, notes)
		}
	}
}

// TestEveryCheckHasARowAndAMutant checks that every declared rule has a row in doc.go, and a mutant that it detects.
func TestEveryCheckHasARowAndAMutant(t *testing.T) {
	have, mutants := declared(t, "rules.go"), read(t, "../mutants/mutants.txt")
	if told := docTable(t, "Checks"); !slices.Equal(told, have) {
		t.Errorf("the table names\n%v\nand there are\n%v", told, have)
	}
	for _, r := range have {
		if !regexp.MustCompile(`-only ` + r + `\s`).MatchString(mutants) {
			t.Errorf("no mutant shows that %s can fail", r)
		}
	}
}

// TestTableNamesEveryFault checks that the tables in doc.go match the declared faults.
func TestTableNamesEveryFault(t *testing.T) {
	var have []string
	for _, x := range faults {
		have = append(have, x.name)
	}
	slices.Sort(have)
	if told := docTable(t, "Faults"); !slices.Equal(told, have) {
		t.Fatalf("the table names\n%v\nand there are\n%v", told, have)
	}
	for _, row := range regexp.MustCompile(`(?m)^//\t[AB]\d+ +.+?  +(\S+)`).FindAllStringSubmatch(read(t, "doc.go"), -1) {
		for name := range strings.SplitSeq(row[1], ",") {
			if faultNamed(name) == nil {
				t.Errorf("%s: there is no fault %q", row[0], name)
			}
		}
	}
}

// TestSameSeedSameStory runs seeds twice: a failure must be repeatable.
func TestSameSeedSameStory(t *testing.T) {
	for seed := range uint64(3) {
		var stories [2]string
		for i := range stories {
			f := begin(t, shapeOf(seed))
			if err := f.live(); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			stories[i] = f.Story()
		}
		if stories[0] != stories[1] {
			t.Fatalf("seed %d has two stories:\n%s\n\n%s", seed, stories[0], stories[1])
		}
	}
}
