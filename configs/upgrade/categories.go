package upgrade

import (
	"slices"
	"strings"

	"valkey/configs"
)

// command is a module's command whose ACL categories have changed or may matter. A subcommand is named as in an ACL
// rule: "container|subcommand".
type command struct {
	name   string
	module *configs.Module
	// categories holds those of release 0.4.0 and those of today, indexed by era.
	categories [2][]string
}

// era selects the categories of release 0.4.0 (before) or the current ones (after).
type era int

const (
	before era = iota
	after
)

// categoryTable lists every command of the modules, with its categories in release 0.4.0 and its current ones when the
// module is loaded under Redis's name. Each command also has its module's category. valkey-cli needs the table because
// a 0.4.0 server cannot report the current categories.
var categoryTable = []struct{ before, after, names string }{
	{"fast write", "write", `json.arrappend json.arrinsert json.arrpop json.arrtrim json.clear json.del json.forget
		json.numincrby json.nummultby json.strappend json.toggle bf.add bf.insert bf.madd`},
	{"slow write", "write", "json.merge json.mset json.set bf.load ft.del ft.sugadd ft.sugdel"},
	{"fast read", "read", `json.arrindex json.arrlen json.get json.mget json.objkeys json.objlen json.resp json.strlen
		json.type bf.exists bf.mexists ft.cursor|del ft._shard|info ft._shard|versions`},
	{"slow read", "read", `json.debug json.debug|depth json.debug|fields json.debug|memory ft.aggregate ft.cursor|read
		ft.get ft.hybrid ft.mget ft.profile ft.search ft.sugget ft.suglen ft._shard|rows ft._shard|terms`},
	{"slow read dangerous", "read dangerous", "json.debug|max-depth-key json.debug|max-size-key"},
	{"fast read", "fast read", "bf.card bf.info"},
	{"fast write", "fast write", "bf.reserve"},
	{"fast write", "", `ft.aliasadd ft.aliasdel ft.aliasupdate ft.alter ft.create ft._aliasaddifnx ft._aliasdelifx
		ft._alterifnx ft._createifnx ft._shard|create`},
	{"slow write", "", "ft.dictadd ft.dictdel ft.synupdate ft._shard|list ft._shard|merge"},
	{"fast read", "", "ft.info"},
	{"slow read", "", "ft.aliaslist ft.dictdump ft.explain ft.explaincli ft.spellcheck ft.syndump"},
	{"slow", "", "json.debug|help ft.config ft.cursor ft._shard"},
	{"slow admin dangerous", "admin dangerous", "ft.config|get ft.config|set"},
	{"slow write", "slow write dangerous", "ft.drop ft._dropifx ft._shard|purge"},
	{"fast write", "slow write dangerous", "ft.dropindex ft._dropindexifx ft._shard|drop"},
	{"slow read", "slow read dangerous", "ft.tagvals"},
	{"slow read admin dangerous", "slow admin dangerous", "ft._list"},
}

func categoryOf(m *configs.Module) string {
	if m == &configs.BloomModule {
		return "bloom"
	}
	return m.Name
}

// commands returns the commands of the modules that are loaded under Redis's names, sorted by name. In an ACL rule a
// container stands for its subcommands, so they inherit its categories, and the container itself is left out.
func (s *Server) commands() []command {
	var all []command
	for _, row := range categoryTable {
		for name := range strings.FieldsSeq(row.names) {
			if m := configs.ModuleOfCommand(name); s.asRedis(m) {
				own := " " + categoryOf(m)
				all = append(all, command{name, m, [2][]string{strings.Fields(row.before + own), strings.Fields(row.after + own)}})
			}
		}
	}
	slices.SortFunc(all, func(a, b command) int { return strings.Compare(a.name, b.name) })
	var leaves []command
	for _, c := range all {
		if slices.ContainsFunc(all, func(sub command) bool { return strings.HasPrefix(sub.name, c.name+"|") }) {
			continue
		}
		if i := slices.IndexFunc(all, func(o command) bool { return strings.HasPrefix(c.name, o.name+"|") }); i >= 0 {
			for e := range c.categories {
				c.categories[e] = slices.Concat(c.categories[e], all[i].categories[e])
			}
		}
		leaves = append(leaves, c)
	}
	return leaves
}
