package command

// A Decl is a Spec plus the fields that NewTable derives from it. It is independent of the handler type, so access
// control and the COMMAND replies work on it.
type Decl struct {
	// ID numbers the commands and subcommands of a table densely, for statistics and bit sets. It is grouped with the
	// other fields that every call reads, so that a call touches only two cache lines of this large struct.
	ID int
	// FirstKey is the index of the key if every call has exactly one key at a fixed position, and 0 otherwise.
	FirstKey int
	// OnlyKey says that the only argument ACL must check is the key at FirstKey, with the access in FirstKeyUse. The call
	// names no channel and no database.
	OnlyKey bool
	// Dropped says that the table has removed or replaced this declaration. Only the owner of the table may read it.
	Dropped bool
	// Element is the index of the member or field argument that directly follows the key, as in HGET, or 0.
	Element     int
	FirstKeyUse KeyFlag
	// Subs are a container's subcommands, sorted by name. Parent is a subcommand's container, and nil otherwise.
	Subs []*Decl
	// Spec has its derived parts filled in: the flag MovableKeys, and the complete Categories.
	Spec
	Parent *Decl
	// FullName is the name, prefixed with the container's for a subcommand: "client|list". It is in upper case for the
	// commands of built-in modules.
	FullName string
	// Legacy is the key range that COMMAND INFO shows for clients that do not know key specs. A negative Last counts from
	// the end. See MovableKeys.
	Legacy struct{ First, Last, Step int }

	subs nameIndex
}

// ArityOK reports whether a call of n words, command and subcommand names included, satisfies the arity.
func (d *Decl) ArityOK(n int) bool {
	if d.Arity >= 0 {
		return n == d.Arity
	}
	return n >= -d.Arity
}

// Takes reports whether argv satisfies the arity. If Spec.LastWord is set, that word is the only extra argument
// allowed.
func (d *Decl) Takes(argv [][]byte) bool {
	return len(argv) == d.Arity || d.takesVarying(argv)
}

func (d *Decl) takesVarying(argv [][]byte) bool {
	least := -d.Arity
	if d.LastWord == "" || len(argv) <= least {
		return d.ArityOK(len(argv))
	}
	return len(argv) == least+1 && IsToken(argv[least], d.LastWord)
}

// IsContainer reports whether the command has subcommands.
func (d *Decl) IsContainer() bool { return len(d.Subs) > 0 }

// Is reports whether d is the top-level command called name, which must be in lower case.
func (d *Decl) Is(name string) bool { return d.Parent == nil && d.Name == name }

// HasKeys reports whether a call can name keys.
func (d *Decl) HasKeys() bool {
	if d.FindKeys != nil {
		return true
	}
	for i := range d.Keys {
		if d.Keys[i].Flags&NotKey == 0 {
			return true
		}
	}
	return false
}

// complete derives what a Spec leaves out.
func (d *Decl) complete(container bool) {
	if !d.Library {
		all := deriveCategories(&d.Spec, container)
		d.Categories, d.Withheld = all&^d.Withheld, all&d.Withheld
	}
	if d.Module != "" {
		d.Flags |= OfModule
	}
	d.deriveLegacy()
	// A library's FindKeys may return any arguments, whatever the key specs say.
	if d.Library && d.FindKeys != nil {
		d.Flags |= MovableKeys
		return
	}
	if len(d.Keys) == 1 {
		k := &d.Keys[0]
		if k.isPlainRange() && k.Index > 0 && k.LastKey == 0 && k.Flags&(NotKey|Incomplete) == 0 {
			d.FirstKey, d.FirstKeyUse = k.Index, k.Flags
			d.Element = d.element()
			d.OnlyKey = d.FindKeys == nil && d.Channels == NoChannels && d.FindChannels == nil && !d.Databases.Any() &&
				!d.Flags.Has(AllDBs)
		}
	}
}

// element computes Decl.Element from the argument grammar.
func (d *Decl) element() int {
	if d.Library || len(d.Args) < 2 || d.Args[0].Type != ArgKey {
		return 0
	}
	a := &d.Args[1]
	if a.Type == ArgBlock {
		a = &a.Args[0]
	}
	if a.Token == "" && (a.Name == "member" || a.Name == "field") {
		return d.FirstKey + 1
	}
	return 0
}

// deriveLegacy computes Decl.Legacy from the key specs. A single range is taken as it is; several are merged as far as
// they are adjacent and have step 1. Any spec that does not fit sets MovableKeys.
func (d *Decl) deriveLegacy() {
	if len(d.Keys) == 1 && d.Keys[0].isPlainRange() {
		k := &d.Keys[0]
		d.Legacy.First = k.Index
		d.Legacy.Last = k.absoluteLast()
		d.Legacy.Step = k.Step
		if k.Flags&Incomplete != 0 {
			d.Flags |= MovableKeys
		}
		return
	}
	for i := range d.Keys {
		k := &d.Keys[i]
		follows := d.Legacy.First == 0 || d.Legacy.Last == k.Index-1
		if k.Flags&Incomplete != 0 || !k.isPlainRange() || k.Step != 1 || !follows {
			d.Flags |= MovableKeys
		}
		if !k.isPlainRange() || k.Step != 1 || !follows {
			continue
		}
		if d.Legacy.First == 0 {
			d.Legacy.First, d.Legacy.Step = k.Index, 1
		}
		d.Legacy.Last = k.absoluteLast()
	}
}

func (k *KeySpec) isPlainRange() bool { return k.Begin == BeginIndex && k.Find == FindRange }

// absoluteLast returns LastKey as an index in argv. A negative LastKey, which counts from the end, is returned
// unchanged.
func (k *KeySpec) absoluteLast() int {
	if k.LastKey >= 0 {
		return k.Index + k.LastKey
	}
	return k.LastKey
}
