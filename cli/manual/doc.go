// Package manual generates the documentation of a program. From one Page it produces the text of --help, the man page,
// and the bash and zsh completions. A test in cmd/internal/pages generates the files that the release packages install.
package manual
