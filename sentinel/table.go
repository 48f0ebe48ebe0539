package sentinel

import (
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/frontend/session/channels"
	"valkey/frontend/session/clients"
	"valkey/frontend/session/users"
)

// commands lists the top-level commands that this package implements.
var commands = []sentinelCommand{info, publish, role, container, shutdown}

// newTable builds the command table from commands and the commands shared with the data server.
func newTable() *command.Table[handler] {
	return command.NewTable(commands, lift(clients.Commands), lift(channels.Commands), lift(users.Commands))
}

// lift converts the shared commands that have the flag SentinelToo into sentinel commands, and drops the others.
func lift(list []session.Command) []sentinelCommand {
	var out []sentinelCommand
	for _, c := range list {
		if !c.Flags.Has(command.SentinelToo) {
			continue
		}
		lifted := sentinelCommand{Spec: c.Spec, Sub: lift(c.Sub)}
		if c.Run != nil {
			lifted.Run = func(of *call) error { return c.Run(&of.Call) }
		}
		out = append(out, lifted)
	}
	return out
}

// container is the SENTINEL command. Its subcommands are implemented in the files named after their topics.
var container = sentinelCommand{
	Spec: command.Spec{
		Name: "sentinel", Group: command.GroupSentinel, Since: "2.8.4",
		Complexity: "Depends on subcommand.",
		Summary:    "Holds the commands about what a Sentinel watches.",
		Arity:      -2,
		Flags:      command.Admin | command.SentinelToo | command.SentinelOnly,
	},
	Sub: []sentinelCommand{
		sub("ckquorum", 3, "2.8.4", "Tells whether the Sentinels could agree on a failover.", checkQuorum, primaryName),
		configSub, debugSub, failoverSub,
		sub("flushconfig", 2, "2.8.4", "Rewrites the configuration file.", (*call).replySaved),
		frontSub, frontPortsSub, frontShardsSub,
		renamed("get-master-addr-by-name", "2.8.4", "get-primary-addr-by-name", primaryAddress, primaryName),
		sub("get-primary-addr-by-name", 3, "8.0.0", "Returns the address of a primary.", primaryAddress, primaryName),
		helpSub,
		sub("history", 3, "9.1.0", "Returns what the Sentinels have decided about a primary.", history, primaryName),
		sub("info-cache", -3, "3.2.0", "Returns the last INFO replies of primaries and their replicas.", infoCache,
			command.Str("nodename").Many()),
		renamed("is-master-down-by-addr", "2.8.4", "is-primary-down-by-addr", isDown, downArgs...),
		sub("is-primary-down-by-addr", 6, "8.0.0", "Tells whether a primary is down, and votes.", isDown, downArgs...),
		sub("local", -3, "9.1.0", "Answers a query for addresses without asking the other Sentinels.", local,
			command.Str("query"), primaryName.Opt()),
		renamed("master", "2.8.4", "primary", onePrimary, primaryName),
		renamed("masters", "2.8.4", "primaries", allPrimaries),
		sub("monitor", 6, "2.8.4", "Begins to watch a primary.", watch, command.Str("name"), command.Str("ip"),
			command.Int("port"), command.Int("quorum")),
		sub("myid", 2, "6.2.0", "Returns the id of this Sentinel.", myID),
		pauseSub,
		sub("pending-scripts", 2, "2.8.4", "Returns the scripts that run or wait.", pendingScripts),
		sub("primaries", 2, "8.0.0", "Returns all that is known of each primary.", allPrimaries),
		sub("primary", 3, "8.0.0", "Returns all that is known of a primary.", onePrimary, primaryName),
		proveSub, quorumSub, rehearseSub,
		sub("remove", 3, "2.8.4", "Ends the watching of a primary.", remove, primaryName),
		sub("replicas", 3, "5.0.0", "Returns all that is known of a primary's replicas.", replicas, primaryName),
		sub("reset", 3, "2.8.4", "Forgets the replicas and sentinels of primaries, and discovers them again.", reset,
			command.Pattern("pattern")),
		resumeSub,
		sub("sentinels", 3, "2.8.4", "Returns all that is known of a primary's other Sentinels.", sentinels, primaryName),
		setSub, simulateSub,
		renamed("slaves", "2.8.0", "replicas", replicas, primaryName),
		taskSub,
	},
}

var primaryName = command.Str("primary-name")

var downArgs = []command.Arg{
	command.Str("ip"), command.Int("port"), command.Int("current-epoch"), command.Str("runid"),
}

// sub declares a subcommand.
func sub(name string, arity int, since, summary string, run handler, args ...command.Arg) sentinelCommand {
	return sentinelCommand{
		Spec: command.Spec{
			Name: name, Group: command.GroupSentinel, Since: since, Complexity: "O(1)", Summary: summary, Arity: arity,
			Flags: command.Admin | command.SentinelToo | command.SentinelOnly, Args: args,
		},
		Run: run,
	}
}

// renamed declares the deprecated name of the subcommand newer.
func renamed(name, since, newer string, run handler, args ...command.Arg) sentinelCommand {
	c := sub(name, 2+len(args), since, "Does what "+strings.ToUpper(newer)+" does.", run, args...)
	c.DocFlags = command.DocDeprecated
	c.ReplacedBy = "`SENTINEL " + strings.ToUpper(newer) + "`"
	c.DeprecatedSince = "8.0.0"
	if name == "slaves" {
		c.DeprecatedSince = "5.0.0"
	}
	return c
}

func upper(s string) string { return strings.ToUpper(s) }

// helpSub lists the subcommands.
var helpSub = func() sentinelCommand {
	c := sub("help", 2, "6.2.0", "Lists the subcommands with a line on each.", help)
	c.Flags = command.Loading | command.Stale | command.SentinelToo | command.SentinelOnly
	return c
}()

func help(c *call) error {
	c.WriteHelp(
		"CKQUORUM <primary-name>",
		"    Tell whether the Sentinels could agree on a failover of the primary now.",
		"CONFIG SET <param> <value> [<param> <value> ...]",
		"    Change settings of this Sentinel.",
		"CONFIG GET <param> [<param> <param> ...]",
		"    Show settings of this Sentinel.",
		"DEBUG [<param> <value> ...]",
		"    Show or change the periods of this Sentinel, in milliseconds.",
		"FAILOVER <primary-name> [COORDINATED|FORCE]",
		"    Have a replica take the place of the primary. With FORCE, also one of which nothing shows that it has the data.",
		"FAILOVER <primary-name> [COORDINATED] TO <host> <port>",
		"    Have that replica, and no other, take the place of the primary.",
		"FLUSHCONFIG",
		"    Rewrite the configuration file.",
		"FRONT <primary-name> [<stamp> [<report>]]",
		"    Tell a front port the members of the fleet, or take its report and wait for a change.",
		"FRONT-PORTS <primary-name>",
		"    Return the front ports of the primary, and whom they reach.",
		"GET-PRIMARY-ADDR-BY-NAME <primary-name>",
		"    Return the address of the primary.",
		"HISTORY <primary-name>",
		"    Return what the Sentinels have decided about the primary.",
		"INFO-CACHE <primary-name> [<primary-name> ...]",
		"    Return the last INFO replies of primaries and their replicas.",
		"IS-PRIMARY-DOWN-BY-ADDR <ip> <port> <current-epoch> <runid>",
		"    Tell whether this Sentinel finds the primary at that address down.",
		"LOCAL (PRIMARIES|PRIMARY <name>|REPLICAS <name>|GET-PRIMARY-ADDR-BY-NAME <name>)",
		"    Answer from this Sentinel's own view, also where consistent-reads would refuse.",
		"MONITOR <name> <ip> <port> <quorum>",
		"    Begin to watch a primary.",
		"MYID",
		"    Return the id of this Sentinel.",
		"PAUSE <primary-name> [<seconds>] [<reason>]",
		"    Have no Sentinel of the group start an automatic failover, for that long or until RESUME.",
		"PENDING-SCRIPTS",
		"    Return the scripts that run or wait.",
		"PRIMARIES",
		"    Return all that is known of each primary.",
		"PRIMARY <primary-name>",
		"    Return all that is known of a primary.",
		"PROVE SCRAM <username> | PROVE <username> <id> <nonce> | PROVE <proof>",
		"    Log another Sentinel in without showing the password, and prove to know it.",
		"QUORUM (STATUS|MEMBERS|REMOVE <id>|TRANSFER-LEADER <id>|FORCE-NEW-GROUP)",
		"    Show or change the group of Sentinels that decides.",
		"REHEARSE <primary-name>",
		"    Make the connections that a failover would need, change nothing, and return the outcome.",
		"REMOVE <primary-name>",
		"    End the watching of a primary.",
		"REPLICAS <primary-name>",
		"    Return all that is known of the primary's replicas.",
		"RESET <pattern>",
		"    Forget the replicas and sentinels of matching primaries, and discover them again.",
		"RESUME <primary-name>",
		"    End a pause, and renew the failover budget.",
		"SENTINELS <primary-name>",
		"    Return all that is known of the primary's other Sentinels.",
		"SET <primary-name> <option> <value> [<option> <value> ...]",
		"    Change settings of a primary.",
		"SIMULATE-FAILURE [CRASH-AFTER-ELECTION] [CRASH-AFTER-PROMOTION] [HELP]",
		"    Have this Sentinel crash at a step of the next failover that it drives.",
		"TASK <primary-name> (HOLD <holder> | END <holder> <outcome> | BACKUP <holder> <outcome>)",
		"    Take, renew or end the lease that keeps operators' tasks apart, or record a backup.",
	)
	return nil
}
