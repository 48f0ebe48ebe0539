package command

// A KeyFlag is a set of flags that say what a command does with a key: one of RO, RW, OW and RM, any of Access, Update,
// Insert and Delete, and remarks on the key spec.
type KeyFlag uint16

// How the command accesses the key. Each key spec has exactly one of these flags; a NotKey spec may have none.
const (
	RO KeyFlag = 1 << iota // reads the value
	RW                     // changes the value in place
	OW                     // replaces the value whatever it was
	RM                     // removes the key
)

// What the command does with the user's data in the value, followed by remarks on the key spec.
const (
	Access        KeyFlag = 1 << (iota + 4) // user data is returned or copied, or influences the result
	Update                                  // user data is changed
	Insert                                  // user data is added, none changed
	Delete                                  // user data is removed explicitly
	NotKey                                  // not a key, but routed in a cluster as one
	Incomplete                              // there are more keys than the spec finds
	VariableFlags                           // the flags depend on the arguments
	keyFlagEnd
)

const accessFlags = RO | RW | OW | RM

var keyFlagNames = []string{
	"RO", "RW", "OW", "RM", "access", "update", "insert", "delete", "not_key", "incomplete", "variable_flags",
}

// A Begin is the way a key spec finds its first key.
type Begin uint8

// The ways to find the first key.
const (
	BeginUnknown Begin = iota // no rule can find it
	BeginIndex                // at a fixed position
	BeginKeyword              // after a keyword
)

// A Find is the way a key spec finds the remaining keys after the first.
type Find uint8

// The ways to find the remaining keys.
const (
	FindUnknown Find = iota // no rule can find them
	FindRange               // up to a last key, in steps
	FindKeyNum              // as many as an argument says
)

// A KeySpec is a rule for finding keys in a call, made by the Key functions.
type KeySpec struct {
	Flags KeyFlag
	Notes string

	Begin Begin
	// Index is where BeginIndex finds the first key; the command's name is at 0.
	Index int
	// Keyword, in upper case, is what BeginKeyword searches for, starting at index StartFrom. A negative StartFrom counts
	// from the end and searches backwards.
	Keyword   string
	StartFrom int

	Find Find
	// LastKey is FindRange's last key, relative to the first if not negative, else from the end (-1 is the last
	// argument). MaxFraction, if above 1, ends a range with LastKey -1 after that fraction of the arguments left.
	LastKey int
	// Step is the distance between two keys, for both FindRange and FindKeyNum.
	Step        int
	MaxFraction int
	// NumIndex is the index of the key count for FindKeyNum, and FirstKey the index of the first key. Both are relative to
	// the position that Begin found.
	NumIndex int
	FirstKey int
}

// KeyAt is a single key at a fixed position.
func KeyAt(index int, access, use KeyFlag) KeySpec { return KeyRange(index, 0, 1, access, use) }

// KeyRange describes the keys from index up to last, step arguments apart. See KeySpec.LastKey for the meaning of last.
func KeyRange(index, last, step int, access, use KeyFlag) KeySpec {
	return KeySpec{
		Flags: access | use, Begin: BeginIndex, Index: index, Find: FindRange, LastKey: last, Step: step,
	}
}

// KeyNum describes a key count at index, directly followed by the keys.
func KeyNum(index int, access, use KeyFlag) KeySpec {
	return KeySpec{
		Flags: access | use, Begin: BeginIndex, Index: index, Find: FindKeyNum, NumIndex: 0, FirstKey: 1, Step: 1,
	}
}

// KeyAfter describes a single key that follows keyword. The search for the keyword starts at index from.
func KeyAfter(keyword string, from int, access, use KeyFlag) KeySpec {
	return KeyRangeAfter(keyword, from, 0, 1, access, use)
}

// KeyRangeAfter describes a range of keys that follows keyword; see KeyAfter and KeyRange.
func KeyRangeAfter(keyword string, from, last, step int, access, use KeyFlag) KeySpec {
	return KeySpec{
		Flags: access | use, Begin: BeginKeyword, Keyword: keyword, StartFrom: from,
		Find: FindRange, LastKey: last, Step: step,
	}
}

// KeyUnknown describes keys that only Spec.FindKeys can find.
func KeyUnknown(access, use KeyFlag) KeySpec { return KeySpec{Flags: access | use} }

// Half limits an open-ended range to the first half of the remaining arguments (XREAD's keys are followed by as many
// ids).
func (k KeySpec) Half() KeySpec {
	k.MaxFraction = 2
	return k
}

// Every puts the keys step arguments apart (each key of MSETEX is followed by its value).
func (k KeySpec) Every(step int) KeySpec {
	k.Step = step
	return k
}

// Note adds a remark for readers of COMMAND INFO.
func (k KeySpec) Note(text string) KeySpec {
	k.Notes = text
	return k
}
