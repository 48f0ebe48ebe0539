package compat

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"valkey/sentinel/warning"
)

// region matches a generated part of a page: its name, then its content.
var region = regexp.MustCompile(`(?s)<!-- generated: ([a-z-]+) -->\n.*?<!-- end -->\n`)

// fill replaces the content of each generated region of a page, and returns the names of those that it found.
func fill(page string, tables map[string]string) (filled string, names []string) {
	filled = region.ReplaceAllStringFunc(page, func(old string) string {
		name := region.FindStringSubmatch(old)[1]
		names = append(names, name)
		return "<!-- generated: " + name + " -->\n" + tables[name] + "<!-- end -->\n"
	})
	return filled, names
}

// support is how far a command works.
type support string

const (
	done    support = "done"
	partly  support = "partly"
	missing support = "not"
)

// refusedPrefix begins the note of a command that is declared and always answers with an error.
const refusedPrefix = "refused: "

// commandState returns how well one command is supported, with the note that says why; declared tells whether the
// server lists the command. A container command's note applies to each subcommand that has no note.
func commandState(f fact, declared bool, notes map[string]string) (support, string) {
	note := notes[f.name]
	container, _, _ := strings.Cut(f.name, "|")
	if note == "" {
		note = notes[container]
	}
	reason, refused := strings.CutPrefix(note, refusedPrefix)
	switch {
	case !declared || refused:
		return missing, reason
	case note == "":
		return done, ""
	}
	return partly, note
}

// grouping groups names by a shared text, keeping the texts in the order in which they were first added.
type grouping struct {
	texts []string
	names map[string][]string
}

func (g *grouping) add(text, name string) {
	if g.names == nil {
		g.names = map[string][]string{}
	}
	if g.names[text] == nil {
		g.texts = append(g.texts, text)
	}
	g.names[text] = append(g.names[text], name)
}

// table returns a Markdown table with one row per text: the names, then the text. Its parameters are the column
// headers. It returns "" if there are no rows.
func (g *grouping) table(names, text string) string {
	if len(g.texts) == 0 {
		return ""
	}
	b := header(names, text)
	for _, t := range g.texts {
		row(b, strings.Join(g.names[t], ", "), t)
	}
	return b.String()
}

func header(cells ...string) *strings.Builder {
	var b strings.Builder
	row(&b, cells...)
	b.WriteString(strings.Repeat("|---", len(cells)) + "|\n")
	return &b
}

// row writes one line of a table, escaping what Markdown would interpret.
func row(b *strings.Builder, cells ...string) {
	escape := strings.NewReplacer("|", `\|`, "<", "&lt;", "*", `\*`)
	for _, c := range cells {
		b.WriteString("| " + escape.Replace(c) + " ")
	}
	b.WriteString("|\n")
}

// spelled is a command's name as users type it.
func spelled(name string) string { return strings.ToUpper(strings.ReplaceAll(name, "|", " ")) }

func commandTables(facts []fact, declared map[string]bool, notes map[string]string) string {
	var refused, differing grouping
	working, count := map[string][]string{}, map[support]int{}
	for _, f := range facts {
		state, reason := commandState(f, declared[f.name], notes)
		count[state]++
		switch state {
		case missing:
			refused.add(reason, spelled(f.name))
		case partly:
			differing.add(reason, spelled(f.name))
		case done:
			working[f.group] = append(working[f.group], spelled(f.name))
		}
	}
	rest := header("group", "done")
	for _, group := range slices.Sorted(maps.Keys(working)) {
		row(rest, group, strings.Join(working[group], ", "))
	}
	return fmt.Sprintf("Valkey has %d commands and subcommands: %d done, %d partly, %d not.\n\n%s\n%s\n%s",
		len(facts), count[done], count[partly], count[missing],
		refused.table("not", "why"), differing.table("partly", "difference"), rest)
}

// ownCommands maps each command that Valkey lacks to its purpose.
var ownCommands = map[string]string{
	"delex": ofRedis8, "digest": ofRedis8, "xackdel": ofRedis8, "xdelex": ofRedis8,
	"acl|delrole": ofValkey92, "acl|digest": ofValkey92, "acl|getrole": ofValkey92, "acl|roles": ofValkey92,
	"acl|setrole": ofValkey92, "config|info": ofValkey92, "hotkeys": ofValkey92, "hotkeys|get": ofValkey92,
	"hotkeys|help": ofValkey92, "hotkeys|reset": ofValkey92, "increx": ofValkey92,
	"xcfgset": idempotent, "xidmprecord": idempotent,
	"lmovem": ofRedis8, "zmove": ofRedis8, "zmovemember": ofRedis8,
	"xnack": "as in Redis 8.8, but released entries belong to a consumer with the empty name",
	"loadrdb": "replaces a primary's data by a file that the client sends, " +
		"for `valkey-cli --sentinel … restore`",
	"script|cached":         "the names of the cached scripts, for `valkey-cli --sentinel … go-back`",
	"setaside":              "the data that was set aside, for `valkey-cli set-aside`",
	"setaside|delete":       "deletes an item of the data that was set aside",
	"setaside|help":         "describes SETASIDE",
	"setaside|list":         "lists the data that was set aside before a full sync or a start",
	"setaside|read":         "reads a file of the data that was set aside",
	"setaside|forecast":     "the history that a restore would cost",
	"setaside|replaced":     "the AOFs that rewrites and restores have replaced",
	"slotmap":               "the slots of a strict cluster's shard, for `valkey-cli shard` and `rebalance`",
	"slotmap|adopt":         "makes a strict fleet the only shard of a cluster",
	"slotmap|spared":        "lists the memory of each slot outside evictable-databases",
	"slotmap|bytes":         "lists the memory of each slot",
	"slotmap|claim":         "makes a shard the owner of slots without moving keys",
	"slotmap|join":          "keeps an empty server from serving until it is part of a shard",
	"slotmap|create":        "makes an empty strict fleet a shard without slots",
	"slotmap|get":           "lists a shard's slots with their states and versions",
	"slotmap|help":          "describes SLOTMAP",
	"slotmap|misfits":       "counts what a fleet's clients do that will not work in a cluster",
	"sentinel|front":        "how a front port learns the fleet, and reports whom it reaches",
	"sentinel|front-ports":  "the front ports that a sentinel knows",
	"sentinel|front-shards": "which port each shard has on a cluster's front ports",
	"sentinel|history":      "what the group of sentinels has decided about a primary, the same on each of them",
	"sentinel|local":        "a query for addresses, answered from the sentinel's own view despite `consistent-reads`",
	"sentinel|pause":        "holds automatic failovers of a primary back, on all sentinels of the group",
	"sentinel|rehearse":     "makes the connections that a failover would need, and returns the outcome",
	"sentinel|task":         "holds the lease of an operator's task, or records a backup",
	"sentinel|resume":       "ends that pause",
	"sentinel|prove":        "how sentinels show each other that they know the password, without sending it",
	"sentinel|quorum": "the group itself: STATUS, MEMBERS, REMOVE, TRANSFER-LEADER, FORCE-NEW-GROUP; LINK is what " +
		"sentinels use among themselves",
}

const (
	ofRedis8   = "as in Redis 8; replicas and files get commands that Valkey knows"
	ofValkey92 = "as in [Valkey 9.2](#valkey-92)"
	idempotent = "the idempotent producers of Redis 8.6; DUMP and MIGRATE lose what a stream remembers of them"
)

func ownCommandTable() string {
	var g grouping
	for _, name := range slices.Sorted(maps.Keys(ownCommands)) {
		g.add(ownCommands[name], spelled(name))
	}
	return g.table("command", "purpose")
}

// An entry of notes.txt that is not about a command has one of these prefixes.
const (
	debugPrefix = "debug:"
	fieldPrefix = "info:"
)

// noted groups the notes whose names begin with prefix.
func noted(notes map[string]string, prefix string, spell func(string) string) *grouping {
	var g grouping
	for _, name := range slices.Sorted(maps.Keys(notes)) {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			g.add(notes[name], spell(rest))
		}
	}
	return &g
}

// warningTable returns a table of the sentinel's warnings: those that prevent a failover if obstacles is true, and
// otherwise the rest.
func warningTable(obstacles bool) string {
	b := header("code", "message", "remedy")
	for _, k := range warning.Kinds() {
		if k.Obstacle == obstacles {
			row(b, "`"+k.Code+"`", k.Text, k.Remedy)
		}
	}
	return b.String()
}
