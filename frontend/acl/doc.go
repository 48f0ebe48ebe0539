// Package acl implements access control: users with their passwords, rules and roles, and the check of a command
// against them.
//
// It is pure: no file, clock, log or lock. [Users] belongs to one server, which guards it with the lock under which its
// commands run. Rules are words ("+get", "~app:*", "(…)"); applied to a user they compile to a bit set of command IDs
// and to patterns, so that a check allocates nothing. A user who may do everything is recognised by one comparison
// ([User.Unlimited]).
//
// Start reading at [Users], then rule.go for what each rule does and check.go for how a command is checked.
package acl
