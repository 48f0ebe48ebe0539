package lists

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/lists"
)

// LPos returns the indexes of elements that equal a given value.
var LPos = engine.Command{
	Spec: command.Spec{
		Name: "lpos", Group: command.GroupList, Since: "6.0.6",
		Complexity: "O(N) for the N elements that are looked at",
		Summary:    "Returns the places of elements that equal a text.",
		Arity:      -3,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Str("element"),
			command.Int("rank").Tok("RANK").Opt(),
			command.Int("num-matches").Tok("COUNT").Opt(),
			command.Int("len").Tok("MAXLEN").Opt(),
		},
	},
	Run: lpos,
}

// search holds the options of LPOS.
type search struct {
	rank   int64 // RANK: which match to return first; negative searches from the tail
	many   bool  // COUNT was given, so the reply is an array
	count  int64 // COUNT; 0 means all matches
	maxLen int64 // MAXLEN; 0 means the whole list
}

func (s *search) parse(c *engine.Call) (err error) {
	s.rank = 1
	for i := 3; i < len(c.Argv) && err == nil; i += 2 {
		switch more := i+1 < len(c.Argv); {
		case more && c.Is(i, "rank"):
			if s.rank, err = long(c, i+1); err == nil && s.rank == 0 {
				err = errRank
			}
		case more && c.Is(i, "count"):
			s.many = true
			s.count, err = atLeast(c, i+1, 0, errMatches)
		case more && c.Is(i, "maxlen"):
			s.maxLen, err = atLeast(c, i+1, 0, errMaxLen)
		default:
			return engine.ErrSyntax
		}
	}
	return err
}

func lpos(c *engine.Call) error {
	var s search
	if err := s.parse(c); err != nil {
		return err
	}
	en, err := c.ReadTyped(c.Key(1), store.List)
	switch {
	case err != nil:
		return err
	case !en.Exists() && s.many:
		c.Reply.Array(0)
	case !en.Exists():
		c.Reply.Null()
	default:
		s.run(c, en)
	}
	return nil
}

func (s *search) run(c *engine.Call, en store.Entry) {
	l := lists.Of(en.Value())
	n := l.Len()
	if s.maxLen > 0 {
		n = int(min(s.maxLen, int64(n)))
	}
	if !s.many {
		s.count = 1
	}
	skip := max(s.rank, -s.rank) - 1
	mark, found := c.Reply.Later(), int64(0)
	l.Search(c.Argv[2], n, s.rank < 0, func(i int) bool {
		skip--
		if skip < 0 {
			c.Reply.Int(int64(i))
			found++
		}
		return found == 0 || found != s.count
	})
	if s.many {
		c.Reply.EndArray(mark, int(found))
	} else if found == 0 {
		c.Reply.Null()
	}
}
