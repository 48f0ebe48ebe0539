// Package users holds the command ACL, with which operators read and change users and their permissions.
package users

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
)

// Commands lists the package's commands, for a server's table.
var Commands = []session.Command{ACL}

// ACL is the container ACL.
var ACL = session.Command{
	Spec: command.Spec{
		Name: "acl", Group: command.GroupServer, Since: "6.0.0",
		Complexity: "Depends on subcommand.",
		Summary:    "Contains the commands about users and their rules.",
		Arity:      -2,
		Flags:      command.SentinelToo,
	},
	Sub: []session.Command{
		aclCat, aclDelRole, aclDelUser, aclDigest, aclDryRun, aclGenPass, aclGetRole, aclGetUser, aclHelp, aclList,
		aclLoad, aclLog, aclRoles, aclSave, aclSetRole, aclSetUser, aclUsers, aclWhoAmI,
	},
}

// open holds the flags of the subcommands that any client may run, and closed those of the subcommands for operators.
const (
	open   = command.NoScript | command.Loading | command.Stale | command.SentinelToo
	closed = open | command.Admin
)

var aclHelp = session.Command{
	Spec: command.Spec{
		Name: "help", Group: command.GroupServer, Since: "6.0.0",
		Complexity: "O(1)",
		Summary:    "Lists the subcommands.",
		Arity:      2,
		Flags:      command.Loading | command.Stale | command.SentinelToo,
	},
	Run: func(c *session.Call) error {
		c.WriteHelp(
			"CAT [<category>]",
			"    List the categories, or the commands of one.",
			"DELROLE <rolename> [<rolename> ...]",
			"    Remove roles that no user holds.",
			"DELUSER <username> [<username> ...]",
			"    Remove users and disconnect their clients.",
			"DIGEST",
			"    Tell a hash of all that LIST shows.",
			"DRYRUN <username> <command> [<arg> ...]",
			"    Tell whether a user might run a command, without running it.",
			"GETROLE <rolename>",
			"    Show a role's rules and the users who hold it.",
			"GETUSER <username>",
			"    Show a user's rules.",
			"GENPASS [<bits>]",
			"    Make a random password of 256 bits, or of so many.",
			"LIST",
			"    Show all roles and users as lines of an ACL file.",
			"LOAD",
			"    Read all users from the ACL file.",
			"LOG [<count> | RESET]",
			"    Show the latest denials, or forget them.",
			"ROLES",
			"    List the names of the roles.",
			"SAVE",
			"    Write all users to the ACL file.",
			"SETROLE <rolename> <rule> [<rule> ...]",
			"    Make or change a role, which the rule role=<rolename> gives to a user.",
			"SETUSER <username> <rule> [<rule> ...]",
			"    Make or change a user.",
			"USERS",
			"    List the names of the users.",
			"WHOAMI",
			"    Tell the name of the connection's user.",
		)
		return nil
	},
}
