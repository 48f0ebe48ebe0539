package clients

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/identity"
	"valkey/protocol/outlook"
)

// Quit is the command QUIT.
var Quit = session.Command{
	Spec: command.Spec{
		Name: "quit", Group: command.GroupConnection, Since: "1.0.0",
		Complexity: "O(1)",
		Summary:    "Ends the connection after the reply.",
		Arity:      -1,
		Flags: command.AllowBusy | command.NoScript | command.Loading | command.Stale | command.Fast |
			command.NoAuth,
	},
	Run: quit,
}

func quit(c *session.Call) error {
	switch {
	case identity.IsQuestion(c.Argv):
		c.Reply.Simple(identity.Answer(c.Front.Host.Facts().Secret, c.Argv))
	case len(c.Argv) > 1 && c.Client.Link != nil &&
		c.Front.Stranded.Note(c.Argv, c.Client.Link.Remote(), int64(c.Front.Now())):
		c.Reply.Simple(outlook.StrandedWord)
	case len(c.Argv) == 2 && string(c.Argv[1]) == outlook.ServingWord:
		c.Reply.Simple(servingAnswer(c.Front.Host.Facts().Unavailable))
	default:
		c.Reply.OK()
	}
	c.Client.CloseAfter = true
	return nil
}

func servingAnswer(unavailable func() string) string {
	if unavailable == nil || unavailable() == "" {
		return "OK"
	}
	return outlook.UnavailableWord + " " + unavailable()
}
