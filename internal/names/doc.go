// Package names dials the members of a fleet by host name, also while no name server answers.
//
// [Dialer.Learn] resolves a member's name beforehand, and notes which process answers there (package identity).
// [Dialer.Dial] looks the name up every time, and follows the answer, even if that is "no such host". Only if the
// lookup fails or is late does it try the last known address. It returns that connection once the same process has
// answered on a second one, so a stranger that has inherited the address gets a random challenge and nothing else.
//
// A process that has restarted, or that does not know the question, proves nothing. The dial then waits for the lookup.
package names
