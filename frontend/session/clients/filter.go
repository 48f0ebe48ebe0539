package clients

import (
	"math"
	"slices"
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/hosts"
	"valkey/internal/integer"
)

// criterion is one thing that CLIENT LIST and CLIENT KILL can select by.
type criterion int

const (
	byID criterion = iota
	byType
	byUser
	byAddr
	byLocalAddr
	byIP
	byName
	byLibName
	byLibVersion
	byFlags
	byCapa
	byDB
	byIdle   // byIdle and byMaxAge have no NOT- form.
	byMaxAge // Despite its name, MAXAGE selects clients of at least that age.
	criteria
)

var criterionWords = [criteria]string{
	"id", "type", "user", "addr", "laddr", "ip", "name", "lib-name", "lib-ver", "flags", "capa", "db", "idle", "maxage",
}

// filter selects the clients that pass every test in the field is and no test in the field not. The zero filter matches
// all clients.
type filter struct {
	is, not [criteria]func(*session.Client) bool
	// ids and otherIDs accumulate the values of ID and NOT-ID. Any other criterion that is repeated replaces its earlier
	// value.
	ids, otherIDs  []uint64
	leaveOutCaller bool
}

func (f *filter) matches(c *session.Call, cl *session.Client) bool {
	if f.leaveOutCaller && cl == c.Client {
		return false
	}
	for i := range criteria {
		if f.is[i] != nil && !f.is[i](cl) || f.not[i] != nil && f.not[i](cl) {
			return false
		}
	}
	return true
}

// parseFilter parses the filters from argument 2 on. skipMe is the default of SKIPME.
func parseFilter(c *session.Call, skipMe bool) (filter, error) {
	f := filter{leaveOutCaller: skipMe}
	for i := 2; i < len(c.Argv); {
		by, negated, known := findCriterion(c.Argv[i])
		switch {
		case known && by == byID:
			n, err := f.parseIDs(c.Argv[i+1:], negated)
			if err != nil {
				return f, err
			}
			i += 1 + n
			continue
		case i+1 == len(c.Argv):
			return f, session.ErrSyntax
		case c.Is(i, "skipme"):
			if f.leaveOutCaller = c.Is(i+1, "yes"); !f.leaveOutCaller && !c.Is(i+1, "no") {
				return f, session.ErrSyntax
			}
		case !known:
			return f, session.ErrSyntax
		default:
			test, err := by.test(c, c.Argv[i+1], negated)
			if err != nil {
				return f, err
			}
			if negated {
				f.not[by] = test
			} else {
				f.is[by] = test
			}
		}
		i += 2
	}
	return f, nil
}

func findCriterion(word []byte) (by criterion, negated, known bool) {
	if len(word) > 4 && session.EqualFold(word[:4], "not-") {
		word, negated = word[4:], true
	}
	for by := range criteria {
		if session.EqualFold(word, criterionWords[by]) {
			return by, negated, !negated || by < byIdle
		}
	}
	return 0, false, false
}

// parseIDs reads as many ids as there are, possibly none, and returns their number.
func (f *filter) parseIDs(argv [][]byte, negated bool) (n int, err error) {
	ids, tests := &f.ids, &f.is
	if negated {
		ids, tests = &f.otherIDs, &f.not
	}
	for ; n < len(argv); n++ {
		id, ok := integer.Parse(argv[n])
		if !ok {
			break
		}
		if id < 1 {
			return n, errClientID
		}
		*ids = append(*ids, uint64(id))
	}
	slices.Sort(*ids)
	sorted := *ids
	tests[byID] = func(cl *session.Client) bool {
		_, found := slices.BinarySearch(sorted, cl.ID)
		return found
	}
	return n, nil
}

// test returns the predicate for a criterion other than byID, with the value arg.
func (by criterion) test(c *session.Call, arg []byte, negated bool) (func(*session.Client) bool, error) {
	text := string(arg)
	switch by {
	case byType:
		class, ok := classByName(text)
		if !ok {
			return nil, errClientType(text)
		}
		return func(cl *session.Client) bool { return cl.Class() == class }, nil
	case byUser:
		u := c.Front.Users.Find(arg)
		if u == nil {
			return nil, errNoSuchUser(text)
		}
		return func(cl *session.Client) bool { return cl.User == u }, nil
	case byAddr:
		return func(cl *session.Client) bool { return remote(cl) == text }, nil
	case byLocalAddr:
		return func(cl *session.Client) bool { return cl.Link != nil && cl.Link.Local() == text }, nil
	case byIP:
		return func(cl *session.Client) bool { return hasIP(cl, text) }, nil
	case byName:
		return func(cl *session.Client) bool { return cl.Name != "" && cl.Name == text }, nil
	case byLibName:
		return func(cl *session.Client) bool { return cl.LibName != "" && cl.LibName == text }, nil
	case byLibVersion:
		return func(cl *session.Client) bool { return cl.LibVersion != "" && cl.LibVersion == text }, nil
	case byFlags:
		return lettersTest("flags", text, session.ClientFlagLetters, negated, session.HasClientFlag)
	case byCapa:
		return lettersTest("capa", text, "r", negated, func(cl *session.Client, _ byte) bool { return cl.Redirect })
	case byDB:
		return dbTest(c, arg, negated)
	default:
		return ageTest(c, by, arg)
	}
}

func classByName(name string) (session.Class, bool) {
	switch strings.ToLower(name) {
	case "normal":
		return session.ClassNormal, true
	case "replica", "slave":
		return session.ClassReplica, true
	case "pubsub":
		return session.ClassPubSub, true
	case "primary", "master":
		return session.ClassPrimary, true
	case "slot-import":
		return session.ClassSlotImport, true
	case "slot-export":
		return session.ClassSlotExport, true
	}
	return 0, false
}

func remote(cl *session.Client) string {
	if cl.Link == nil {
		return ""
	}
	return cl.Link.Remote()
}

// hasIP reports whether ip is the host part of the client's address. A client on a Unix socket never matches.
func hasIP(cl *session.Client, ip string) bool {
	return cl.Link != nil && !cl.Link.IsUnix() && hosts.Of(cl.Link.Remote()) == ip
}

// lettersTest returns a predicate that matches the clients for which has is true of every one of letters.
func lettersTest(what, letters, allowed string, negated bool, has func(*session.Client, byte) bool) (
	func(*session.Client) bool, error,
) {
	if strings.ContainsFunc(letters, func(r rune) bool { return !strings.ContainsRune(allowed, r) }) {
		where := "provided"
		if negated {
			where = "NOT-" + strings.ToUpper(what)
		}
		return nil, errFilterLetters(what, where, letters)
	}
	return func(cl *session.Client) bool {
		for i := range len(letters) {
			if !has(cl, letters[i]) {
				return false
			}
		}
		return true
	}, nil
}

func dbTest(c *session.Call, arg []byte, negated bool) (func(*session.Client) bool, error) {
	what := "DB"
	if negated {
		what = "NOT-DB"
	}
	n, ok := integer.Parse(arg)
	if !ok || n < math.MinInt32 || n > math.MaxInt32 {
		return nil, errFilterInteger(what)
	}
	if n < 0 || n >= c.Front.Config.Databases {
		return nil, errFilterDatabase(what, c.Front.Config.Databases)
	}
	return func(cl *session.Client) bool { return cl.DB == int(n) }, nil
}

func ageTest(c *session.Call, by criterion, arg []byte) (func(*session.Client) bool, error) {
	what := criterionWords[by]
	seconds, ok := integer.Parse(arg)
	if !ok {
		return nil, errFilterInteger(what)
	}
	if seconds <= 0 {
		return nil, errFilterPositive(what)
	}
	if by == byIdle {
		return func(cl *session.Client) bool { return c.Front.IdleSeconds(cl) >= seconds }, nil
	}
	return func(cl *session.Client) bool { return c.Front.AgeSeconds(cl) >= seconds }, nil
}

// newerFilters declares the filters that CLIENT KILL and CLIENT LIST have had since 9.0. types are the values of
// NOT-TYPE.
func newerFilters(types ...string) []command.Arg {
	var tokens []command.Arg
	for _, t := range types {
		tokens = append(tokens, command.Token(t, strings.ToUpper(t)))
	}
	filters := []command.Arg{
		command.Str("name").Tok("NAME"),
		command.Int("idle").Tok("IDLE"),
		command.Str("flags").Tok("FLAGS"),
		command.Str("lib-name").Tok("LIB-NAME"),
		command.Str("lib-ver").Tok("LIB-VER"),
		command.Int("db").Tok("DB"),
		command.Str("capa").Tok("CAPA"),
		command.Str("ip").Tok("IP"),
		command.OneOf("not-client-type", tokens...).Tok("NOT-TYPE"),
		command.Int("not-client-id").Tok("NOT-ID").Many(),
		command.Str("not-username").Tok("NOT-USER"),
		command.Str("not-addr").Tok("NOT-ADDR").Shown("ip:port"),
		command.Str("not-laddr").Tok("NOT-LADDR").Shown("ip:port"),
		command.Str("not-name").Tok("NOT-NAME"),
		command.Str("not-flags").Tok("NOT-FLAGS"),
		command.Str("not-lib-name").Tok("NOT-LIB-NAME"),
		command.Str("not-lib-ver").Tok("NOT-LIB-VER"),
		command.Int("not-db").Tok("NOT-DB"),
		command.Str("not-capa").Tok("NOT-CAPA"),
		command.Str("not-ip").Tok("NOT-IP"),
	}
	for i := range filters {
		filters[i] = filters[i].Opt().From("9.0.0")
	}
	return filters
}
