package tasks

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"valkey/cli/sentinels"
)

// followedMax is the most servers that a cell of the table's COULD FOLLOW column lists. Beyond that it shows a count,
// and the "Gap:" lines below the table name the failures.
const followedMax = 3

// print writes the results of a failover rehearsal: the table of servers, the failures with their remedies, and what
// could not be tried.
func (x *rehearsed) print(w io.Writer) {
	fmt.Fprintf(w, "%s: the primary is %s\n", x.name, x.primary)
	if x.follows {
		fmt.Fprintln(w, "That is the old server, so the cut-over is rehearsed in place of a failover.")
	}
	x.printTable(w)
	printParagraph(w, "", x.unfit)
	printGaps(w, slices.Concat(x.gaps, x.outages))
	printParagraph(w, "Not tried for ", x.untried)
	printParagraph(w, "Warning: ", x.warnings)
	switch {
	case x.hasGaps():
	case len(x.warnings) > 0:
		fmt.Fprintln(w, "\nNo gap was found among the servers and sentinels.")
	case len(x.untried) > 0:
		fmt.Fprintln(w, "\nNo gap was found in what could be tried.")
	default:
		fmt.Fprintln(w, "\nNo gap was found.")
	}
}

func printParagraph(w io.Writer, prefix string, lines []string) {
	if len(lines) > 0 {
		fmt.Fprintln(w)
	}
	for _, line := range lines {
		fmt.Fprintln(w, prefix+line)
	}
}

// printGaps prints the failures that a rehearsal has found. Consecutive failures with the same remedy are printed
// together, followed by that remedy.
func printGaps(w io.Writer, gaps []*gap) {
	var run []string
	for i, g := range gaps {
		run = append(run, g.String())
		if i+1 < len(gaps) && gaps[i+1].remedy == g.remedy {
			continue
		}
		printParagraph(w, "Gap: ", run)
		run = nil
		if g.code != "" {
			fmt.Fprintf(w, "  Remedy: %s [%s]\n", g.remedy, g.code)
		} else if g.remedy != "" {
			fmt.Fprintf(w, "  Remedy: %s\n", g.remedy)
		}
	}
}

func (g *gap) String() string {
	switch len(g.sentinels) {
	case 0:
		return g.problem
	case 1:
		return "sentinel " + g.sentinels[0] + ": " + g.problem
	}
	return "each of the sentinels " + strings.Join(g.sentinels, ", ") + ": " + g.problem
}

// serverLine is one server's row in the table of rehearsal results.
type serverLine struct {
	address, lead, loss string
	// targets is the number of other servers for which it was tested whether this one could become their replica.
	targets int
	follows []string
	// unsure is set if some of this server's connections to the other servers could not be tested in full.
	unsure bool
}

func (x *rehearsed) printTable(w io.Writer) {
	var lines []*serverLine
	for _, row := range x.findings { // The findings for each server are consecutive.
		if len(lines) == 0 || lines[len(lines)-1].address != row["server"] {
			lines = append(lines, &serverLine{address: row["server"]})
		}
		lines[len(lines)-1].add(row)
	}
	if len(lines) == 0 {
		return
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if x.follows {
		fmt.Fprintln(table, "\nSERVER\tCOULD FOLLOW")
	} else {
		fmt.Fprintln(table, "\nSERVER\tCOULD REPLACE THE PRIMARY\tCOULD FOLLOW\tWITHOUT ITS MACHINE")
	}
	for _, line := range lines {
		if x.follows {
			fmt.Fprintf(table, "%s\t%s\n", line.address, line.followed())
			continue
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", line.address, cmp.Or(line.lead, "-"), line.followed(),
			cmp.Or(line.loss, "it does not answer"))
	}
	_ = table.Flush() // A closed output is no reason to fail the task.
}

func (line *serverLine) add(row sentinels.Row) {
	failed, untried := row["result"] == "failed", row["result"] == "untried"
	switch check := row["check"]; {
	case check == "lead" && failed:
		line.lead = "no [" + row["code"] + "]"
	case check == "lead":
		line.lead = "yes"
	case check == "loss" && failed:
		line.loss = "writes stop"
	case check == "loss" && untried:
		line.loss = "?"
	case check == "loss":
		line.loss = "writes go on"
	case check == "follow":
		line.targets++
		if untried {
			line.unsure = true
			line.follows = append(line.follows, row["target"]+"?")
		} else if !failed {
			line.follows = append(line.follows, row["target"])
		}
	}
}

func (line *serverLine) followed() string {
	switch {
	case len(line.follows) <= followedMax:
		return cmp.Or(strings.Join(line.follows, " "), "-")
	case line.unsure:
		return fmt.Sprintf("%d of %d?", len(line.follows), line.targets)
	}
	return fmt.Sprintf("%d of %d", len(line.follows), line.targets)
}
