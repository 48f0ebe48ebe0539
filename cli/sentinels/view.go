package sentinels

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/frontend/resp"
)

// views maps the name of each read-only view to the method that prints it.
var views = map[string]func(*knowledge, io.Writer) error{
	"topology": (*knowledge).topology, "status": (*knowledge).status, "history": (*knowledge).history,
}

// Views returns the names of the views.
func Views() []string { return slices.Sorted(maps.Keys(views)) }

// IsView tells whether a word is the name of a view.
func IsView(word string) bool { return views[word] != nil }

// watchEvery is the refresh interval of a view under -w.
const watchEvery = time.Second

// clearScreen is the ANSI sequence that clears the terminal and moves the cursor to the top left.
const clearScreen = "\x1b[H\x1b[2J"

// View prints the view named words[0]; the other words are its options. With -w it refreshes forever, in place on a
// terminal. With --check, status returns ErrNoFailover unless at least one sentinel finds a failover possible for every
// primary.
func (g *Group) View(w io.Writer, words []string, terminal bool) error {
	name, show := words[0], views[words[0]]
	var watch, check, asJSON bool
	for _, option := range words[1:] {
		switch {
		case option == "-w" && !check:
			watch = true
		case option == "--check" && name == "status" && !watch:
			check = true
		case option == "--json" && name == "status":
			show, asJSON = (*knowledge).report, true
		default:
			return fmt.Errorf("unexpected %q: the views take -w; status takes --check instead, and --json", option)
		}
	}
	for {
		text, err := g.render(show, check)
		if !watch {
			fmt.Fprint(w, text)
			return err
		}
		if asJSON {
			fmt.Fprint(w, cmp.Or(text, failureJSON(err)))
		} else {
			redraw(w, text, err, terminal)
		}
		time.Sleep(watchEvery)
	}
}

func redraw(w io.Writer, text string, err error, terminal bool) {
	if err != nil {
		text += err.Error() + "\n"
	}
	if terminal {
		fmt.Fprint(w, clearScreen)
	}
	fmt.Fprintf(w, "%s\n%s", time.Now().Format(time.DateTime), text)
}

// render returns a view as seen by the first sentinel that answers. If check is set and that sentinel sees an obstacle,
// it tries the next, since the first may be the only one that is cut off.
func (g *Group) render(show func(*knowledge, io.Writer) error, check bool) (text string, err error) {
	var verdict error
	err = g.first(func(asked *client.Target, conn *client.Conn) error {
		var b strings.Builder
		table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		k := &knowledge{group: g, asked: asked, conn: conn, addrs: map[string]string{}, checking: check}
		if err := k.learn(); err != nil {
			return err
		}
		if err := show(k, table); err != nil {
			return err
		}
		if err := table.Flush(); err != nil {
			return err
		}
		text, verdict = b.String(), nil
		if check && len(k.stuck) > 0 {
			verdict = fmt.Errorf("%w: %s", ErrNoFailover, strings.Join(k.stuck, ", "))
		}
		return verdict
	})
	return text, cmp.Or(verdict, err)
}

// knowledge holds a connection to one sentinel, and what has been learned from it while rendering a view.
type knowledge struct {
	group *Group
	// asked points to this sentinel's element of group.addrs.
	asked *client.Target
	conn  *client.Conn
	// members are the members of the sentinel's Raft group. Valkey's sentinels have no group, and so none.
	members []Row
	// addrs maps each member's id to its address.
	addrs map[string]string
	// others has the records of the other listed sentinels that have answered warnOfOthers, by address and primary name.
	others map[string]map[string]Row

	// checking is set for status --check.
	checking bool
	// stuck names the primaries that could not be failed over.
	stuck []string
}

// learn fetches the members of the sentinel's group. A sentinel that refuses QUORUM MEMBERS has no group.
func (k *knowledge) learn() error {
	v, err := k.conn.Do("SENTINEL", "QUORUM", "MEMBERS")
	k.members = Rows(v)
	for i, m := range k.members {
		k.addrs[m["id"]] = m["address"]
		if n := count(v.Elems[i], "watches"); n > namesShown {
			m["watches"] = strconv.Itoa(n) + " primaries"
		}
	}
	return err
}

// namesShown is how many primaries a member's row lists by name.
const namesShown = 3

// idShown is how many characters of a sentinel's id are shown.
const idShown = 8

// who returns a sentinel's label in the views: its address, if known, and its shortened id.
func (k *knowledge) who(id string) string {
	short := id[:min(len(id), idShown)]
	if addr := k.addrs[id]; addr != "" {
		return addr + " (" + short + ")"
	}
	return short
}

var errNotWatched = errors.New("no primary is watched")

// primaries returns the records of the primaries to show: the one given with --primary-name, or else all.
func (k *knowledge) primaries() ([]Row, error) {
	all, err := ownView(k.conn, "MASTERS")
	if k.group.name != "" {
		all = slices.DeleteFunc(all, func(p Row) bool { return p["name"] != k.group.name })
	}
	if err == nil && len(all) == 0 {
		err = errNotWatched
		if k.group.name != "" {
			err = fmt.Errorf("%w under the name %q", err, k.group.name)
		}
	}
	return all, err
}

// Addr is the address of an instance, as sentinels write it.
func (r Row) Addr() string { return r["ip"] + ":" + r["port"] }

// topology prints each primary with its replicas, its sentinels and their health.
func (k *knowledge) topology(w io.Writer) error {
	primaries, err := k.primaries()
	if err != nil {
		return err
	}
	frontPorts := k.askForFrontPorts(primaries)
	for _, p := range primaries {
		fmt.Fprintf(w, "%s: epoch %s, %s sentinels must agree\n", p["name"], p["config-epoch"], p["quorum"])
		fmt.Fprintf(w, "  primary\t%s\t%s\n", p.Addr(), health(p))
		replicas, err := ownView(k.conn, "REPLICAS", p["name"])
		if err != nil {
			return err
		}
		lags := k.group.lags(p)
		for _, r := range replicas {
			lag, isListed := lags[r.Addr()]
			if !isListed && len(lags) > 0 && !Unreachable(r) {
				lag = lags[k.group.announced(r)]
			}
			fmt.Fprintf(w, "  replica\t%s\t%s\t%s\n", r.Addr(), health(r), lag)
		}
		if set := p["sync-set"]; set != "" {
			fmt.Fprintf(w, "  in sync\t%s\tset %s, lease %s\n", cmp.Or(strings.ReplaceAll(p["sync-members"], ",", " "), "none"),
				set, p["sync-lease"])
		}
		if p["shard-id"] != "" {
			fmt.Fprintf(w, "  slots\t%s\t%s\n", p["shard-slots"], saySlots(p))
		}
		controls(w, p)
		if err := k.sentinelsOf(w, p["name"]); err != nil {
			return err
		}
		listFrontPorts(w, FrontPorts(frontPorts[p["name"]]...))
		k.lastDecision(w, p["name"])
		if err := k.warn(w, p); err != nil {
			return err
		}
	}
	warnOfClusters(w, primaries)
	return nil
}

// controls writes how operators have restricted the failovers of a primary.
func controls(w io.Writer, p Row) {
	if by := p["paused-by"]; by != "" {
		left := "until SENTINEL RESUME"
		if ms, err := strconv.ParseInt(p["pause-left-milliseconds"], 10, 64); err == nil {
			left = (time.Duration(ms) * time.Millisecond).Round(time.Second).String() + " left"
		}
		fmt.Fprintf(w, "  paused\tby the %s\t%s\t%s\n", by, left, p["pause-reason"])
	}
	if n := p["failover-budget"]; n != "" {
		fmt.Fprintf(w, "  budget\t%s failovers in %s s\t%s spent\n", n, p["failover-budget-seconds"],
			p["failover-budget-spent"])
	}
	if target := p["failover-target"]; target != "" {
		fmt.Fprintf(w, "  target\t%s\tbeing promoted\n", target)
	}
}

// lastDecision writes the group's latest decision about a primary. Valkey's sentinels keep no history.
func (k *knowledge) lastDecision(w io.Writer, primary string) {
	all, _ := table(k.conn, "HISTORY", primary)
	all = slices.DeleteFunc(all, func(d Row) bool { return slices.Contains(observations, d["what"]) })
	if len(all) > 0 {
		d := all[len(all)-1]
		fmt.Fprintf(w, "  last\t%s\t%s\n", when(d), d["text"])
	}
}

// sentinelsOf lists the members of the group, and then the other sentinels of a primary.
func (k *knowledge) sentinelsOf(w io.Writer, primary string) error {
	others, err := table(k.conn, "SENTINELS", primary)
	if err != nil {
		return err
	}
	for _, m := range k.members {
		fmt.Fprintf(w, "  sentinel\t%s\t%s\t%s\n", k.who(m["id"]), memberHealth(m, others), role(m))
	}
	outside := "\tnot in the group"
	if len(k.members) == 0 {
		outside = ""
		fmt.Fprintf(w, "  sentinel\t%s\tasked\n", k.conn.RemoteAddr())
	}
	for _, s := range others {
		if _, member := k.addrs[s["runid"]]; !member {
			fmt.Fprintf(w, "  sentinel\t%s\t%s%s\n", s.Addr(), health(s), outside)
		}
	}
	return nil
}

// role describes a member's role in its group, and whether it is the leader or is leaving.
func role(m Row) string {
	text := m["role"]
	if m["leader"] == "yes" {
		text += ", leads"
	}
	if m["leaving"] == "yes" {
		text += ", is leaving"
	}
	return text
}

// lags asks the primary p how far each replica is behind, and returns a description for each, by address. The map is
// empty if p does not answer.
func (g *Group) lags(p Row) map[string]string {
	told, info := map[string]string{}, g.info(p, "replication")
	for _, r := range info.Replicas() {
		behind := max(info.Int("master_repl_offset")-r.Int("offset"), 0)
		told[r.Addr()] = fmt.Sprintf("%d bytes behind, acknowledged %s s ago", behind, r["lag"])
	}
	return told
}

// announced returns the address that a replica tells its primary. It may have a name where the sentinels show an IP
// address.
func (g *Group) announced(replica Row) string {
	const directive = "replica-announce-ip"
	return g.askServer(replica, Fields, "CONFIG", "GET", directive)[directive] + ":" + replica["port"]
}

// info returns a section of a server's INFO, or nil if the server does not answer.
func (g *Group) info(server Row, section string) Row {
	return g.askServer(server, Info, "INFO", section)
}

func (g *Group) askServer(server Row, parse func(resp.Value) Row, command ...string) Row {
	if strings.Contains(server["flags"], "o_down") { // A quorum has already waited for it in vain.
		return nil
	}
	t := g.Server(server)
	conn, err := dial(&t)
	if err != nil {
		return nil
	}
	defer conn.Close()
	v, err := conn.Do(command...)
	if err != nil {
		return nil
	}
	return parse(v)
}

// status prints the state of the sentinels' group, and any primaries that it could not fail over.
func (k *knowledge) status(w io.Writer) error {
	v, err := k.conn.Do("SENTINEL", "QUORUM", "STATUS")
	switch {
	case err != nil:
		return err
	case !v.IsError():
		k.groupStatus(w, Fields(v))
	case !k.checking: // With --check, Valkey's sentinels are acceptable too.
		return fmt.Errorf("these sentinels do not decide as a group: %s", v.Str)
	}
	primaries, err := k.primaries()
	if err != nil && (k.checking || !errors.Is(err, errNotWatched)) {
		return err
	}
	for _, c := range clustersOf(primaries) {
		c.print(w)
	}
	var told strings.Builder
	if err := k.warnOfAll(io.MultiWriter(w, &told), primaries); err != nil {
		return err
	}
	if !k.checking {
		if err := k.notes(w, primaries, told.String()); err != nil {
			return err
		}
		return k.saySurveys(w, primaries)
	}
	if len(k.stuck) == 0 {
		fmt.Fprintln(w, "a failover is possible")
	}
	return nil
}

// notes writes the other sentinels' problems, and how the replicas differ from their primaries. told holds the lines
// already written, which are not repeated.
func (k *knowledge) notes(w io.Writer, primaries []Row, told string) error {
	k.warnOfOthers(w, told)
	return k.differences(w, primaries)
}

func (k *knowledge) groupStatus(w io.Writer, st Row) {
	if st["voters"] == "0" {
		fmt.Fprintf(w, "the sentinel asked is in no group (%s)\n", st["state"])
		return
	}
	contact := "has contact to a majority"
	if st["in-contact"] != "yes" {
		contact = "has no contact to a majority: nothing is decided"
	}
	fmt.Fprintf(w, "group %s: %s voters, %d must agree, term %s; the sentinel asked is a %s and %s\n", st["group-id"],
		st["voters"], options.Atoi(st["voters"])/2+1, st["term"], st["state"], contact)
	fmt.Fprintln(w, "  sentinel\trole\tsilent for\twatches")
	for _, m := range k.members {
		fmt.Fprintf(w, "  %s\t%s\t%s ms\t%s\n", k.who(m["id"]), role(m), m["silent-ms"], m["watches"])
	}
}

// observations are the kinds of history entry that only record a fact, rather than a decision.
var observations = []string{"watch", "report", "remark", "task", "task-end", "backup", "archives"}

// when formats the time of the history entry d in the local time zone.
func when(d Row) string {
	ms, _ := strconv.ParseInt(d["time-ms"], 10, 64) // A bad value shows as 1970, which is visibly wrong.
	return time.UnixMilli(ms).Format("2006-01-02 15:04:05.000")
}

// history shows what was decided about each primary, the oldest first.
func (k *knowledge) history(w io.Writer) error {
	primaries, err := k.primaries()
	if err != nil {
		return err
	}
	for _, p := range primaries {
		decisions, err := table(k.conn, "HISTORY", p["name"])
		if err != nil {
			return fmt.Errorf("these sentinels keep no history: %w", err)
		}
		fmt.Fprintf(w, "%s\n  time\tepoch\twhat\n", p["name"])
		for _, d := range decisions {
			fmt.Fprintf(w, "  %s\t%s\t%s\n", when(d), d["epoch"], d["text"])
		}
	}
	return nil
}
