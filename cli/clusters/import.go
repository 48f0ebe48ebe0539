package clusters

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/options"
	"valkey/frontend/resp"
)

// importPassesMax limits how many times an import that moves keys scans a database to which clients keep adding keys.
const importPassesMax = 10

// importKeys copies or moves the keys of a server that belongs to no cluster, and copies its functions. It fails if the
// cluster then lacks anything that the server has.
func (m *manager) importKeys(args []string) error {
	if m.from == "" {
		return options.Message("[ERR] Option '--cluster-from' is required for subcommand 'import'.")
	}
	m.say(info, ">>> Importing data from %s to cluster %s", m.from, args[0])
	if err := m.prepare(args[0], false); err != nil {
		return err
	}
	source, err := m.openSource()
	if err != nil {
		return err
	}
	before := source.readWrites()
	dbs, err := m.databasesToImport(source)
	if err != nil {
		return err
	}
	if err := m.importFunctions(source); err != nil {
		return err
	}
	var left []string
	for _, db := range dbs {
		if emptied, err := m.importDatabase(source, db); err != nil {
			return err
		} else if !emptied && !m.copy {
			left = append(left, fmt.Sprintf("Clients keep writing to database %d. Stop them, and repeat the import.", db))
		}
	}
	if m.copy && source.writtenSince(before) {
		left = append(left, "Clients have written to the source meanwhile, so the copy may lack their changes. Stop them, "+
			"and repeat the import into an emptied cluster.")
	}
	if left = append(left, m.leftBehind(source, dbs)...); len(left) > 0 {
		return options.Sayf("[ERR] The import is incomplete.\n*** %s", strings.Join(left, "\n*** "))
	}
	return nil
}

// databasesToImport returns the source's databases to import: 0, or with --cluster-all-databases all that have keys. It
// fails if a node has too few databases for them.
func (m *manager) databasesToImport(source *node) ([]int, error) {
	if !m.allDatabases {
		return []int{0}, nil
	}
	keys, err := source.keysByDatabase()
	dbs := slices.Sorted(maps.Keys(keys))
	for _, n := range m.nodes {
		if len(dbs) > 0 && slices.Max(dbs) >= n.dbs {
			return nil, options.Sayf("[ERR] The source has keys in database %d, which %s lacks: raise cluster-databases to %d "+
				"on all nodes. Nothing was imported.", slices.Max(dbs), n.addr(), slices.Max(dbs)+1)
		}
	}
	return dbs, err
}

// leftBehind returns a message for each non-empty database of the source that was not imported, and for each search
// index that the cluster lacks.
func (m *manager) leftBehind(source *node, imported []int) (left []string) {
	keys, err := source.keysByDatabase()
	if err != nil {
		m.say(warn, "[WARNING] The source refuses INFO, so other databases and new writes may have been missed.")
	}
	for _, db := range slices.Sorted(maps.Keys(keys)) {
		if !slices.Contains(imported, db) {
			left = append(left, fmt.Sprintf("The %d keys of database %d were left out. --cluster-all-databases takes them too.",
				keys[db], db))
		}
	}
	for _, db := range imported {
		existing := m.nodes[0].indexes(db)
		for _, name := range source.indexes(db) {
			if !slices.Contains(existing, name) {
				left = append(left, fmt.Sprintf("The search index %q of database %d has to be created in the cluster.", name, db))
			}
		}
	}
	return left
}

// indexes lists the search indexes of a database. A server without search has none.
func (n *node) indexes(db int) (names []string) {
	_, _ = n.try("SELECT", strconv.Itoa(db)) // A server that refuses SELECT has only one database.
	v, _ := n.try("FT._LIST")
	for _, name := range v.Elems {
		names = append(names, name.Str)
	}
	return names
}

// libraries returns the code of a server's function libraries by name.
func (n *node) libraries() (map[string]string, error) {
	v, err := n.do("FUNCTION", "LIST", "WITHCODE")
	if refusedWith(v, "ERR unknown command") {
		err = nil
	}
	codes := map[string]string{}
	for _, library := range v.Elems {
		fields := fieldsOf(library)
		codes[fields["library_name"]] = fields["library_code"]
	}
	return codes, err
}

// importFunctions loads the source's function libraries into every primary. Without --cluster-replace, it first checks
// that no primary has a different library of the same name.
func (m *manager) importFunctions(source *node) error {
	codes, err := source.libraries()
	if err != nil {
		m.say(warn, "[WARNING] The source's functions cannot be read, and are not imported. %v", err)
	}
	if len(codes) == 0 {
		return nil
	}
	names, lacking := slices.Sorted(maps.Keys(codes)), map[*node][]string{}
	for _, n := range m.primaries() {
		own, err := n.libraries()
		if err != nil {
			return err
		}
		for _, name := range names {
			switch code, has := own[name]; {
			case code == codes[name]:
			case has && !m.replace:
				return options.Sayf("[ERR] %s has another function library named %q. --cluster-replace overwrites it. "+
					"Nothing was imported.", n.addr(), name)
			default:
				lacking[n] = append(lacking[n], name)
			}
		}
	}
	for n, names := range lacking {
		m.print("Loading %d function libraries into %s\n", len(names), n.addr())
		for _, name := range names {
			if _, err := n.do("FUNCTION", "LOAD", "REPLACE", codes[name]); err != nil {
				return err
			}
		}
	}
	return nil
}

// importDatabase moves or copies the keys of db, and reports whether its last scan found the source database empty.
func (m *manager) importDatabase(source *node, db int) (emptied bool, err error) {
	if m.allDatabases {
		if _, err := source.do("SELECT", strconv.Itoa(db)); err != nil {
			return false, err
		}
	}
	for range importPassesMax {
		if emptied, err = m.importPass(source, strconv.Itoa(db)); emptied || err != nil || m.copy {
			break
		}
	}
	return emptied, err
}

func (m *manager) importPass(source *node, db string) (empty bool, err error) {
	empty = true
	for cursor := "0"; ; {
		v, err := source.do("SCAN", cursor, "COUNT", "1000")
		if err != nil {
			return false, err
		}
		if len(v.Elems) != 2 {
			return false, options.Message("[ERR] Unexpected reply to SCAN.")
		}
		empty = empty && len(v.Elems[1].Elems) == 0
		if err := m.importBatch(source, db, v.Elems[1].Elems); err != nil {
			return false, err
		}
		if cursor = v.Elems[0].Str; cursor == "0" {
			return empty, nil
		}
	}
}

func (m *manager) openSource() (*node, error) {
	t := m.target
	if m.askPassword {
		var err error
		if m.password, err = m.AskPassword("Please input import source node password: "); err != nil {
			return nil, err
		}
	}
	t.User = m.user
	t.Password = m.password
	t.Auth = m.password != ""
	return m.open(m.from, t)
}

// importBatch sends each key to the owner of its slot.
func (m *manager) importBatch(source *node, db string, keys []resp.Value) error {
	first := m.nodes[0].conn
	for _, k := range keys {
		first.Queue("CLUSTER", "KEYSLOT", k.Str)
	}
	if err := first.Flush(); err != nil {
		return err
	}
	byOwner := map[*node][]resp.Value{}
	for _, k := range keys {
		v, err := first.Reply()
		if err != nil {
			return err
		}
		if owners := m.owners(int(v.Int) % slotCount); len(owners) > 0 {
			byOwner[owners[0]] = append(byOwner[owners[0]], k)
		}
	}
	for to, all := range byOwner {
		for batch := range slices.Chunk(all, max(m.pipeline, 1)) {
			m.print("Migrating %d keys to %s\n", len(batch), to.addr())
			if err := m.migrate(source, to, db, batch, transfer{m.copy, m.replace}); isDuplicate(err) {
				return options.Sayf("%v\n*** The target has some of the keys. --cluster-replace overwrites them.", err)
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}
