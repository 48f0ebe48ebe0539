package session

import "strings"

// WriteHelp writes the reply to a container's HELP subcommand: a heading, lines, and an entry for HELP itself. In
// lines, each synopsis is followed by its description, indented by four spaces.
func (c *Call) WriteHelp(lines ...string) {
	name := c.Cmd.Name
	if c.Cmd.Parent != nil {
		name = c.Cmd.Parent.Name
	}
	c.Reply.Array(len(lines) + 3)
	c.Reply.Simple(strings.ToUpper(name) + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:")
	for _, line := range lines {
		c.Reply.Simple(line)
	}
	c.Reply.Simple("HELP")
	c.Reply.Simple("    Print this help.")
}
