package session

import (
	"slices"

	"valkey/frontend/resp"
)

// Module describes an enabled module, as clients see it.
type Module struct {
	Name    string
	Version int
	Path    string
	Args    []string

	// The fields below appear only in INFO.
	Filters       int      // number of command filters
	UsedBy, Using []string // modules that call its exported functions, and those whose functions it calls
	Options       []string // such as "handle-io-errors"
}

// Modules returns what MODULE LIST, HELLO and INFO show.
func (f *Front) Modules() []Module {
	if f.Libraries == nil {
		return f.Listed
	}
	return slices.Concat(f.Listed, f.Libraries())
}

// WriteModules writes the list that MODULE LIST and HELLO reply.
func WriteModules(w *resp.Writer, modules []Module) {
	w.Array(len(modules))
	for _, m := range modules {
		w.Map(4)
		w.BulkString("name")
		w.BulkString(m.Name)
		w.BulkString("ver")
		w.Int(int64(m.Version))
		w.BulkString("path")
		w.BulkString(m.Path)
		w.BulkString("args")
		w.Array(len(m.Args))
		for _, arg := range m.Args {
			w.BulkString(arg)
		}
	}
}

// Logins is the set of hooks by which module libraries take part in authentication.
type Logins interface {
	// Attempt is called before the password is checked. If decided is true, a library has logged the client in, or has
	// refused with err, or needs time and has blocked the client, whose command then runs again later.
	Attempt(c *Call, user, password []byte) (decided bool, err error)
	// Checked is called with the outcome of a login that the password check has decided.
	Checked(cl *Client, user []byte, granted bool)
	// Ending is called before a client logs in again, as any user, and before it is removed.
	Ending(cl *Client)
}

func (f *Front) endLogin(cl *Client) {
	if f.Logins != nil {
		f.Logins.Ending(cl)
	}
}
