package command

import "errors"

// A KeyRef identifies a key among a call's arguments, and says how the command uses it.
type KeyRef struct {
	Index int // index in argv
	Flags KeyFlag
}

// A KeyFinder extracts keys for a command whose key specs cannot. It must handle any call that satisfies the arity. It
// appends the keys to dst, and returns ErrKeys if they cannot be determined.
type KeyFinder func(argv [][]byte, dst []KeyRef) ([]KeyRef, error)

// ErrKeys means that the keys of a call cannot be determined. The handler will reject such a call as a syntax error.
var ErrKeys = errors.New("keys cannot be found")

// AppendKeys appends the keys of a call to dst, in the order of the key specs. On ErrKeys nothing is appended; for a
// command with NoMandatoryKeys there is no error, just no key. Fake keys (NotKey) are left out.
func (d *Decl) AppendKeys(argv [][]byte, dst []KeyRef) ([]KeyRef, error) {
	if d.FirstKey > 0 && d.FindKeys == nil && d.FirstKey < len(argv) {
		return append(dst, KeyRef{Index: d.FirstKey, Flags: d.Keys[0].Flags}), nil
	}
	keep := len(dst)
	var err error
	switch {
	case d.FindKeys != nil:
		dst, err = d.FindKeys(argv, dst)
	case d.Library:
		dst = d.AppendPresentKeys(argv, dst)
	default:
		for i := range d.Keys {
			if d.Keys[i].Flags&NotKey == 0 {
				if len(dst) > keep && d.Keys[i].begins(len(argv)) { // the keys of this spec are optional, as in PFMERGE
					break
				}
				if dst, err = d.Keys[i].appendKeys(argv, dst); err != nil {
					break
				}
			}
		}
	}
	if err != nil && d.Flags.Has(NoMandatoryKeys) {
		err = nil
		dst = dst[:keep]
	}
	if err != nil {
		return dst[:keep], err
	}
	return dst, nil
}

// AppendPresentKeys appends the keys that the key specs find in a call, even if others are missing. A library's handler
// may accept such a call, so those keys still need permission.
func (s *Spec) AppendPresentKeys(argv [][]byte, dst []KeyRef) []KeyRef {
	for i := range s.Keys {
		k := &s.Keys[i]
		first, last, err := k.span(argv)
		if err != nil || k.Flags&NotKey != 0 {
			continue
		}
		for at := first; at > 0 && at <= min(last, len(argv)-1); at += max(k.Step, 1) {
			dst = append(dst, KeyRef{Index: at, Flags: k.Flags})
		}
	}
	return dst
}

// begins reports whether k is a key range that starts at a fixed argument index, and that index equals at.
func (k *KeySpec) begins(at int) bool {
	return k.Begin == BeginIndex && k.Find == FindRange && k.Index == at
}

// appendKeys appends what one spec finds: possibly nothing, if its keyword is absent.
func (k *KeySpec) appendKeys(argv [][]byte, dst []KeyRef) ([]KeyRef, error) {
	first, last, err := k.span(argv)
	if err != nil || first == 0 {
		return dst, err
	}
	if first >= len(argv) || last >= len(argv) || last < first || k.Flags&Incomplete != 0 {
		return dst, ErrKeys
	}
	for i := first; i <= last; i += k.Step {
		dst = append(dst, KeyRef{Index: i, Flags: k.Flags})
	}
	return dst, nil
}

// span returns the indexes of the spec's first and last key, which may lie beyond the end of argv. first is 0 if the
// spec's keyword is absent.
func (k *KeySpec) span(argv [][]byte) (first, last int, err error) {
	first = k.Index
	switch k.Begin {
	case BeginKeyword:
		if first = k.afterKeyword(argv); first == 0 {
			return 0, 0, nil
		}
	case BeginUnknown:
		return 0, 0, ErrKeys
	}
	switch k.Find {
	case FindRange:
		return first, k.rangeEnd(first, len(argv)), nil
	case FindKeyNum:
		at := first + k.NumIndex
		if at < 0 || at >= len(argv) {
			return 0, 0, ErrKeys
		}
		n, ok := parseKeyNum(argv[at])
		if !ok {
			return 0, 0, ErrKeys
		}
		first += k.FirstKey
		return first, first + (n-1)*k.Step, nil
	default:
		return 0, 0, ErrKeys
	}
}

// afterKeyword returns the index after the spec's keyword, or 0 if it is absent.
func (k *KeySpec) afterKeyword(argv [][]byte) int {
	if k.StartFrom > 0 {
		// The last argument cannot be the keyword: nothing follows it.
		for i := k.StartFrom; i < len(argv)-1; i++ {
			if equalFold(argv[i], k.Keyword) {
				return i + 1
			}
		}
		return 0
	}
	for i := len(argv) + k.StartFrom; i > 1; i-- {
		if i < len(argv) && equalFold(argv[i], k.Keyword) {
			return i + 1
		}
	}
	return 0
}

func (k *KeySpec) rangeEnd(first, argc int) int {
	switch {
	case k.LastKey >= 0:
		return first + k.LastKey
	case k.MaxFraction == 0:
		return argc + k.LastKey
	default:
		return first + (argc-first)/k.MaxFraction - 1
	}
}

// keyNumMax bounds an argument that counts keys; no call has more arguments than a multibulk header can announce.
const keyNumMax = 1<<31 - 1

// parseKeyNum reads a count of keys as strictly as the handlers do: decimal digits, no sign, no leading zero.
func parseKeyNum(b []byte) (n int, ok bool) {
	if len(b) == 0 || b[0] == '0' && len(b) > 1 {
		return 0, false
	}
	for _, c := range b {
		if c < '0' || '9' < c || n > keyNumMax/10 {
			return 0, false
		}
		n = n*10 + int(c-'0')
	}
	return n, n <= keyNumMax
}
