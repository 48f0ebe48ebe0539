package clustering

import (
	"strings"

	"valkey/frontend/command"
	"valkey/server/engine"
)

// usages maps each subcommand that takes arguments to their syntax, for CLUSTER HELP.
var usages = map[string]string{
	"addslots":              "<slot> [<slot> ...]",
	"addslotsrange":         "<start slot> <end slot> [<start slot> <end slot> ...]",
	"count-failure-reports": "<node-id>",
	"countkeysinslot":       "<slot>",
	"delslots":              "<slot> [<slot> ...]",
	"delslotsrange":         "<start slot> <end slot> [<start slot> <end slot> ...]",
	"failover":              "[FORCE|TAKEOVER]",
	"flushslot":             "<slot> [ASYNC|SYNC]",
	"forget":                "<node-id>",
	"getkeysinslot":         "<slot> <count>",
	"keyslot":               "<key>",
	"meet":                  "<ip> <port> [<bus-port>]",
	"migrateslots":          "SLOTSRANGE <start slot> <end slot> [...] NODE <node-id> [AUTH <user> <password>] [...]",
	"replicas":              "<node-id>",
	"replicate":             "(<node-id>|NO ONE)",
	"reset":                 "[HARD|SOFT]",
	"set-config-epoch":      "<epoch>",
	"setslot":               "<slot> (IMPORTING <node-id>|MIGRATING <node-id>|STABLE|NODE <node-id>) [TIMEOUT <ms>]",
	"slot-stats":            "(SLOTSRANGE <start slot> <end slot>|ORDERBY <metric> [LIMIT <limit>] [ASC|DESC])",
}

// help lists the subcommands that users can call, each with its summary.
func help(c *engine.Call) error {
	var lines []string
	for _, sub := range c.Cmd.Parent.Subs {
		hidden := sub.DocFlags&(command.DocDeprecated|command.DocSyscmd) != 0
		if !hidden && sub.Name != "help" && sub.Name != "migrateslots" {
			lines = append(lines, strings.TrimSpace(strings.ToUpper(sub.Name)+" "+usages[sub.Name]), "    "+sub.Summary)
		}
	}
	c.WriteHelp(lines...)
	return nil
}
