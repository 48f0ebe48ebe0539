package search

import (
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
)

// shardList is FT._SHARD LIST, the command that search.ListCommand builds.
var shardList = engine.Command{
	Spec: command.Spec{
		Name: "list", Since: since, DocFlags: command.DocSyscmd,
		Complexity: "O(N) for N words",
		Summary:    "Replaces a dictionary, or the synonyms of an index, on this shard.",
		Arity:      -4,
		Flags:      command.Write | command.DenyOOM,
		Args:       []command.Arg{command.Str("kind"), command.Str("name"), command.Str("word").Many().Opt()},
	},
	Run: handler(func(m *module, c *engine.Call) error {
		args := arguments(c).Words
		s := search.Subject{Scope: args[0], Name: args[1]}
		if !s.IsList() {
			return errUnexpected(s.Scope)
		}
		if err := permit(c, allKeys, command.Update); err != nil {
			return err
		}
		return replyChanged(c, m.replaceList(c, s, args[2:]), nil)
	}),
}

func (m *module) replaceList(c *engine.Call, s search.Subject, words []string) bool {
	ok := m.SetList(c.Client.DB, s, words)
	if ok {
		recordChange(c, search.ListCommand(s, words)...)
	}
	return ok
}

// setList replaces the words of a list on all shards; an empty words removes the list. Replicas and the AOF get the
// client's command unchanged. If reply is nil, the client gets OK.
func (ch *change) setList(s search.Subject, words []string, reply func(*resp.Writer)) error {
	if ch.outdated != nil {
		return ch.outdated
	}
	ch.m.SetList(ch.db, s, words)
	recordChange(ch.c, append([]string{string(ch.c.Argv[0])}, ch.args...)...)
	ch.m.stampNow(ch.c, s)
	return ch.announce(notice{name: s.Name, changed: true, reply: reply})
}
