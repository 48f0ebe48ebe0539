// Package upgradecheck asks running servers for the facts from which package upgrade tells what an upgrade changes.
package upgradecheck

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/options"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
	"valkey/configs"
	"valkey/configs/upgrade"
	"valkey/frontend/resp"
	"valkey/internal/vfs"
)

// Check collects the changes in behavior that an upgrade would bring to a set of servers. It modifies nothing on
// them.
type Check struct {
	Asked int
	// Findings is in the order of first discovery.
	Findings []upgrade.Finding
	where    map[upgrade.Finding][]*remote.Node
	// Gaps has a message for each thing that could not be checked, with the reason.
	Gaps []string
	// skipping lists the servers whose release may have ignored module settings in their files. Such settings cannot be
	// queried.
	skipping []*remote.Node
	// postponed is set if a suggested ACL line names commands that the server may lack, so that it has to be run after the
	// upgrade.
	postponed bool
}

// Gap records that err has kept something from being checked.
func (c *Check) Gap(what string, err error) {
	c.Gaps = append(c.Gaps, fmt.Sprintf("Not checked: %s, because %v", what, err))
}

// Add checks servers.
func (c *Check) Add(servers []*remote.Node) {
	if c.where == nil {
		c.where = map[upgrade.Finding][]*remote.Node{}
	}
	for _, n := range servers {
		c.Asked++
		own := n.Another() // Use a separate connection, as indexesOf changes the selected database.
		own.Suspect = n.Suspect
		described := c.describe(own)
		own.Close()
		if slices.ContainsFunc(described.Modules, hasSettings) {
			c.skipping = append(c.skipping, n)
		}
		for _, f := range described.Findings() {
			if c.where[f] == nil {
				c.Findings = append(c.Findings, f)
			}
			c.where[f] = append(c.where[f], n)
			c.postponed = c.postponed || described.MayBe030 && f.Kind == "user"
		}
	}
}

func hasSettings(m configs.LoadedModule) bool { return m.AsRedis() && m.Module != &configs.JSONModule }

// Report returns a paragraph for each finding and each gap.
func (c *Check) Report() (paragraphs []string) {
	clean := func(text string) string {
		return sentinels.Word(resp.Value{Kind: resp.KindBulk, Str: strings.ReplaceAll(text, "\n", `\n`)})
	}
	for _, f := range c.Findings {
		text := fmt.Sprintf("%s %s, on %s\n  %s.\n", f.Kind, clean(f.Name), remote.Addresses(c.where[f]), f.Change)
		if f.Detail != "" {
			text += "  detail:  " + clean(f.Detail) + "\n"
		}
		paragraphs = append(paragraphs, text+"  restore: "+clean(f.Restore))
	}
	if c.postponed {
		paragraphs = append(paragraphs, "Keep the lines for users, and run them after the upgrade. Release 0.3.0 refuses "+
			"them, as it lacks some of the commands. The log of an upgraded server has them too.")
	}
	if len(c.skipping) > 0 {
		paragraphs = append(paragraphs, "Look for search-*, bf-* and ts-* lines in the files of "+
			remote.Addresses(c.skipping)+". Their release skips those lines and cannot show them, but later ones apply them.")
	}
	return append(paragraphs, c.Gaps...)
}

// describe collects from n the facts that package upgrade's rules need. The result is empty unless an upgrade affects
// the server.
func (c *Check) describe(n *remote.Node) (s upgrade.Server) {
	modules, err := modulesOf(n)
	early := false
	if i := slices.IndexFunc(modules, configs.LoadedModule.AsRedis); i >= 0 {
		early, err = isEarly(n, modules[i].Module)
	}
	if err != nil {
		c.Gap("anything on "+n.Target.Address(), err)
	}
	if !early {
		return s
	}
	s.Modules = modules
	restores, _ := n.Knows("loadrdb") // LOADRDB came in release 0.4.0. On an error, the server may be 0.3.0.
	s.MayBe030 = !restores
	if s.Settings, err = settingsOf(n, modules); err != nil {
		c.Gap("the module settings of "+n.Target.Address(), err)
	}
	if s.Users, err = listOf(n, "ACL", "LIST"); err != nil {
		c.Gap("the users of "+n.Target.Address(), err)
	}
	if slices.ContainsFunc(modules, func(m configs.LoadedModule) bool { return m.Module == &configs.SearchModule }) {
		if s.Indexes, err = indexesOf(n); err != nil {
			c.Gap("the indexes of "+n.Target.Address(), err)
		}
	}
	return s
}

func textsOf(v resp.Value) (texts []string) {
	for _, e := range v.Elems {
		texts = append(texts, e.Str)
	}
	return texts
}

func listOf(n *remote.Node, args ...string) ([]string, error) {
	v, err := n.Do(args...)
	return textsOf(v), err
}

// valueOf returns what follows a name in a list of names and values.
func valueOf(v resp.Value, name string) resp.Value {
	for i := 0; i+1 < len(v.Elems); i += 2 {
		if v.Elems[i].Str == name {
			return v.Elems[i+1]
		}
	}
	return resp.Value{}
}

func modulesOf(n *remote.Node) (modules []configs.LoadedModule, err error) {
	v, err := n.Do("MODULE", "LIST")
	for _, row := range v.Elems {
		file := valueOf(row, "path").Str
		if m := configs.ModuleAt(file); m != nil {
			modules = append(modules, configs.LoadedModule{Module: m, Path: file, Args: textsOf(valueOf(row, "args"))})
		}
	}
	return modules, err
}

// isEarly reports whether n runs a release before 0.5.0. m is a module that n has loaded under Redis's name. All
// releases report Valkey's version number, but only the early ones put the module's read commands in @fast or @slow.
func isEarly(n *remote.Node, m *configs.Module) (bool, error) {
	const categoriesAt = 6
	name := map[*configs.Module]string{
		&configs.JSONModule: "json.get", &configs.BloomModule: "bf.exists", &configs.SearchModule: "ft.search",
	}[m]
	v, err := n.Do("COMMAND", "INFO", name)
	if err != nil {
		return false, err
	}
	if len(v.Elems) != 1 || len(v.Elems[0].Elems) <= categoriesAt {
		return false, fmt.Errorf("%s has no command %s, by which its release would show", n, name)
	}
	categories := textsOf(v.Elems[0].Elems[categoriesAt])
	return slices.Contains(categories, "@fast") || slices.Contains(categories, "@slow"), nil
}

// settingsOf returns the settings that this release would take from the arguments of n's loadmodule lines. It omits a
// directive that n has at a non-default value, since that was set under this server's own name for it, which still
// takes precedence.
func settingsOf(n *remote.Node, modules []configs.LoadedModule) (adopted []configs.Adopted, err error) {
	var lines strings.Builder
	for _, m := range modules {
		lines.WriteString("loadmodule")
		for _, word := range append([]string{m.Path}, m.Args...) {
			lines.WriteString(" " + configs.Word(word))
		}
		lines.WriteString("\n")
	}
	config, err := configs.Load(configs.Source{
		FS: vfs.OS{}, Dir: "/", Args: []string{"-"}, Stdin: strings.NewReader(lines.String()),
	})
	if err != nil {
		return nil, err
	}
	for _, a := range config.Adopted {
		value, known, err := n.Directive(a.Ours.Name)
		if err != nil {
			return config.Adopted, err
		}
		if !known || value == a.Former {
			adopted = append(adopted, a)
		}
	}
	return adopted, nil
}

// indexesOf returns n's search indexes. It goes through the databases until it has found as many as INFO reports.
func indexesOf(n *remote.Node) (all []upgrade.Index, err error) {
	v, err := n.Do("INFO", "search")
	count := options.Atoi(sentinels.Info(v)["search_number_of_indexes"])
	for db := 0; err == nil && len(all) < count; db++ {
		if db > 0 {
			if _, err = n.Do("SELECT", strconv.Itoa(db)); err != nil {
				return all, err
			}
		}
		var names []string
		names, err = listOf(n, "FT._LIST")
		for _, name := range names {
			info, err := n.Do("FT.INFO", name)
			if err != nil {
				return all, err
			}
			all = append(all, indexIn(info, db, name))
		}
	}
	return all, err
}

func indexIn(info resp.Value, db int, name string) upgrade.Index {
	ix := upgrade.Index{DB: db, Name: name, JSON: valueOf(valueOf(info, "index_definition"), "key_type").Str == "JSON"}
	for _, f := range valueOf(info, "attributes").Elems {
		ix.Fields = append(ix.Fields, upgrade.Field{Identifier: valueOf(f, "identifier").Str, Type: valueOf(f, "type").Str})
	}
	return ix
}
