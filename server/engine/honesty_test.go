package engine_test

import (
	"strings"
	"testing"

	"valkey/frontend/command"
	"valkey/frontend/command/commandtest"
	"valkey/frontend/session"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

const honestySeed, honestyCalls = 1, 50

// TestDeclarationsAreHonest checks that each command's arity follows from its declared arguments, and that its handler
// accepts and refuses what its grammar says. NewTable has already validated the declarations themselves. With -tags
// invariants, every call here also compares the keys touched, the changes and the replies with the declaration.
func TestDeclarationsAreHonest(t *testing.T) {
	table := command.NewTable(families.AllModules().Commands()...)
	s := enginetest.NewModules(t, families.AllModules(), families.All()...)
	g := commandtest.NewGenerator(honestySeed)
	for id := range table.Len() {
		d := table.Decl(id)
		t.Run(d.FullName, func(t *testing.T) {
			if err := commandtest.CheckArity(d); err != nil && openArity[d.FullName] == "" {
				t.Error(err)
			}
			if d.IsContainer() || outsideGrammar[d.FullName] != "" {
				return
			}
			if err := commandtest.CheckGrammar(g, d, honestyCalls, func(argv [][]byte) commandtest.Outcome {
				return outcome(s, argv)
			}); err != nil {
				t.Error(err)
			}
		})
	}
	for name := range outsideGrammar {
		if table.ByFullName([]byte(name)) == nil {
			t.Errorf("there is no command %s to make an exception for", name)
		}
	}
}

// outcome runs a command on a separate client, and leaves no transaction, subscription or wait behind.
func outcome(s *enginetest.Server, argv [][]byte) commandtest.Outcome {
	c := s.Client("honest")
	sent := append([][]byte(nil), argv...)
	for i, a := range sent {
		sent[i] = []byte(string(a)) // the server destroys its arguments
	}
	s.Exec(c, sent)
	reply := string(c.W.Buf)
	s.Engine.Lock()
	if c.Block != nil {
		s.Engine.Unblock(c, nil)
	}
	s.Engine.ResetClient(c)
	s.Engine.Unpause()
	s.Engine.Unlock()
	c.W.Buf = c.W.Buf[:0]
	c.CloseASAP = false
	c.CloseAfter = false
	c.Reply = session.ReplyOn
	switch {
	case !strings.HasPrefix(reply, "-"):
		return commandtest.Done
	case strings.HasPrefix(reply, "-ERR syntax error\r"), strings.Contains(reply, "wrong number of arguments"),
		strings.Contains(reply, "unknown subcommand"), strings.HasPrefix(reply, "-ERR Unsupported option"),
		strings.HasPrefix(reply, "-ERR Unrecognized option"):
		return commandtest.Refused
	}
	return commandtest.Failed
}

// openArity lists the commands whose declared arity, which is Valkey's, does not follow from their arguments, with the
// reason.
var openArity = map[string]string{
	"cluster|migrateslots": "a group has more words than the arity says, in Valkey, too",
	"cluster|syncslots":    "its subcommands are no part of the declaration, in Valkey neither",
	"debug":                "its subcommands are no part of the declaration, in Valkey neither",
	"geosearch":            "where it begins is optional in the grammar, for the polygon's sake, and not in the arity",
	"geosearchstore":       "where it begins is optional in the grammar, for the polygon's sake, and not in the arity",
	"psync":                "servers add FAILOVER, which is not for users",
	"quit":                 "takes anything, so that no client is kept from leaving",
	"replconf":             "its options are between servers, and no part of the declaration, in Valkey neither",
}

// outsideGrammar are commands whose grammar does not tell which calls are accepted, with the reason.
var outsideGrammar = map[string]string{
	"delex":                "for a missing key it replies 0 whatever the condition, as Redis does",
	"client|pause":         "what follows the mode is ignored, as in Valkey",
	"client|unblock":       "what follows the reason is ignored, as in Valkey",
	"cluster|syncslots":    "its subcommands are no part of the declaration",
	"debug":                "its subcommands are no part of the declaration",
	"failover":             "ABORT stands alone, which the grammar of Valkey does not say",
	"georadiusbymember":    "the circle is not read when there is no such key, as in Valkey",
	"georadiusbymember_ro": "the circle is not read when there is no such key, as in Valkey",
	"geosearch":            "where it begins belongs to circles and boxes, which Valkey's declaration does not say",
	"geosearchstore":       "where it begins belongs to circles and boxes, which Valkey's declaration does not say",
	"lolwut":               "what follows the version belongs to the drawing",
	"psync":                "servers add FAILOVER, and what follows it is ignored",
	"quit":                 "takes anything",
	"replconf":             "its options are no part of the declaration",
	"restore":              "IDLETIME and FREQ exclude each other, which Valkey's declaration does not say",
	"restore-asking":       "as restore",
	"zinter":               "there is a weight for each key, which the grammar does not say",
	"zinterstore":          "there is a weight for each key, which the grammar does not say",
	"zscan":                "the options are not read when there is no such key, as in Valkey",
	"zunion":               "there is a weight for each key, which the grammar does not say",
	"zunionstore":          "there is a weight for each key, which the grammar does not say",
}
