package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/testenv"
)

// The sweep looks for cliffs, where our server is markedly slower than Valkey. It times every data command on both, at
// each value size and with each form of element. sweeprows.go has the commands.

const (
	// sweepLimit is the ratio of our CPU time to Valkey's above which a row is reported as too slow (a cliff).
	sweepLimit = 1.2
	// sweepWorst is how many of the worst rows are printed, even if they are within sweepLimit.
	sweepWorst = 10

	// A round sends one pipeline for each command of a sequence (see [family]). The pipeline is as deep as fits into
	// roundTime, up to depthMax. While that depth is sought, a round that takes slowTime or more is not repeated.
	depthMax  = 256
	roundTime = 2 * time.Millisecond
	slowTime  = 10 * roundTime
	roundsMin = 3
)

var sweepSizes = []int{10, 128, 1000, 100_000}

// sweepRow is the CPU time of one command on both servers, in µs.
type sweepRow struct {
	name         string
	ours, theirs float64
}

func (r sweepRow) ratio() float64 { return r.ours / r.theirs }

func worstFirst(a, b sweepRow) int { return cmp.Compare(b.ratio(), a.ratio()) }

func isCliff(r sweepRow) bool { return r.ratio() > sweepLimit }

func benchSweep(o options, sides []*side) error {
	if o.theirs == "" {
		fmt.Println("The sweep needs -theirs.")
		return nil
	}
	var rows []sweepRow
	for _, f := range sweepFamilies {
		err := withMeter(o, sides[0].path, func(ours *meter) error {
			return withMeter(o, sides[1].path, func(theirs *meter) error {
				more, err := sweepFamily(o, f, pair{ours, theirs})
				rows = append(rows, more...)
				return err
			})
		})
		if err != nil {
			return err
		}
	}
	fmt.Print(sweepReport(rows, o.all))
	return nil
}

// pair holds the meters of our server and of Valkey, in that order.
type pair [2]*meter

func sweepFamily(o options, f family, p pair) (rows []sweepRow, err error) {
	for _, size := range sweepSizes {
		for _, form := range forms {
			d := newData(f, size, form)
			cycles := slices.DeleteFunc(slices.Clone(f.cycles), func(cycle string) bool {
				return size > cmp.Or(sizeMax[cycle], size) ||
					!slices.ContainsFunc(steps(cycle), func(s string) bool { return d.wanted(o, s) })
			})
			if len(cycles) == 0 {
				continue
			}
			if err := p.fill(d); err != nil {
				return nil, fmt.Errorf("%s: %w", d.row(f.fill), err)
			}
			for _, cycle := range cycles {
				more, err := p.sweepCycle(o, d, steps(cycle))
				if err != nil {
					return nil, fmt.Errorf("%s: %w", d.row(cycle), err)
				}
				rows = append(rows, more...)
			}
		}
	}
	return rows, nil
}

// fill replaces what the servers hold by d.
func (p pair) fill(d *data) (err error) {
	commands, n := d.filling()
	for _, m := range p {
		if _, err := m.cost(commands, n); err != nil {
			return err
		}
	}
	d.dump, err = p[1].call("DUMP", keyName(0))
	return err
}

// sweepCycle times a sequence of commands. If any seems markedly slower than on Valkey, it measures again for longer,
// and returns that result.
func (p pair) sweepCycle(o options, d *data, steps []string) (rows []sweepRow, err error) {
	before, err1 := p.lengths(d)
	depth, err2 := p.warm(d, steps)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	for _, share := range []float64{1. / 400, 1. / 50} {
		if rows, err = p.time(d, steps, depth, time.Duration(share*o.seconds*float64(time.Second))); err != nil {
			return nil, err
		}
		var wanted []sweepRow
		for i, step := range steps {
			if d.wanted(o, step) {
				wanted = append(wanted, rows[i])
			}
		}
		if rows = wanted; !slices.ContainsFunc(rows, isCliff) {
			break
		}
	}
	after, err := p.lengths(d)
	if err == nil && after != before {
		err = fmt.Errorf("the lengths changed from %v to %v", before, after)
	}
	return rows, err
}

func (p pair) lengths(d *data) (lengths [2]string, err error) {
	for i, m := range p {
		if lengths[i], err = m.call(d.words(nil, d.length, bindings{})...); err != nil {
			break
		}
	}
	return lengths, err
}

// warm runs rounds with ever deeper pipelines, and returns the depth to measure at.
func (p pair) warm(d *data, steps []string) (depth int, err error) {
	for depth = 1; ; {
		_, spent, err := p.round(d, steps, depth)
		if err == nil && spent > roundTime && spent < slowTime { // The round may have been disturbed, so repeat it.
			_, spent, err = p.round(d, steps, depth)
		}
		next := min(depth*int(2*roundTime*time.Duration(len(steps))/max(spent, 1)), d.depthMax(steps))
		if err != nil || next <= depth {
			return depth, err
		}
		depth = next
	}
}

// time runs rounds until each server has spent about budget on each step (a command). For each step, it returns the
// result of the round with the median ratio of our CPU time to Valkey's.
func (p pair) time(d *data, steps []string, depth int, budget time.Duration) (rows []sweepRow, err error) {
	byStep := make([][]sweepRow, len(steps))
	for left := 2 * budget * time.Duration(len(steps)); left > 0 || len(byStep[0]) < roundsMin; {
		rows, spent, err := p.round(d, steps, depth)
		if err != nil {
			return nil, err
		}
		for i, row := range rows {
			byStep[i] = append(byStep[i], row)
		}
		left -= max(spent, roundTime/2*time.Duration(len(steps))) // A short round is mostly waiting, so charge a minimum.
	}
	for _, rounds := range byStep {
		slices.SortFunc(rounds, worstFirst)
		rows = append(rows, rounds[(len(rounds)-1)/2])
	}
	return rows, nil
}

// round runs the commands in steps on both servers, one pipeline each. It returns a report row for each step, and the
// total CPU time.
func (p pair) round(d *data, steps []string, depth int) (rows []sweepRow, sum time.Duration, err error) {
	pipelines := d.nextRound(steps, depth)
	var cpu [2][]float64
	for side, m := range p {
		for _, commands := range pipelines {
			spent, err := m.cost(commands, depth)
			if err != nil {
				return nil, 0, err
			}
			cpu[side], sum = append(cpu[side], micros(spent)/float64(depth)), sum+spent
		}
	}
	for i, step := range steps {
		rows = append(rows, sweepRow{d.row(step), cpu[0][i], cpu[1][i]})
	}
	return rows, sum, nil
}

func withMeter(o options, path string, f func(*meter) error) error {
	return withServer(o, path, func(srv *testenv.Server) error {
		m, err := newMeter(srv)
		if err != nil {
			return err
		}
		defer m.client.Close()
		return f(m)
	})
}

// sweepReport returns a Markdown table and a summary. Unless all is set, the table has only the worst rows and those
// above sweepLimit.
func sweepReport(rows []sweepRow, all bool) string {
	if len(rows) == 0 {
		return ""
	}
	slices.SortStableFunc(rows, worstFirst)
	var b strings.Builder
	fmt.Fprintf(&b, "| %-72s | %10s | ÷ Valkey |\n|---|--:|--:|\n", "sweep: type, size, elements, command", "CPU µs/op")
	cliffs, slower := 0, 0
	for i, r := range rows {
		if isCliff(r) {
			cliffs++
		}
		if r.ratio() > 1 {
			slower++
		}
		if all || i < sweepWorst || isCliff(r) {
			fmt.Fprintf(&b, "| %-72s | %10.2f | %8.2f |\n", r.name, r.ours, r.ratio())
		}
	}
	fmt.Fprintf(&b, "\n%d rows: median %.2f, %d above 1, %d above %.1f\n",
		len(rows), rows[len(rows)/2].ratio(), slower, cliffs, sweepLimit)
	return b.String()
}
