package shell

import (
	"cmp"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"valkey/configs"
)

// Title is the line that the process list shows for this process. Linux shows the memory that holds the original
// arguments, so the title overwrites that memory.
type Title struct {
	// space is the original arguments, and the environment if it follows them, where the kernel put them.
	space []byte
	// program is the original os.Args[0].
	program string
}

// TakeTitle makes the process's title writable. It replaces os.Args, which point into that memory, with copies; the
// runtime already has a copy of the environment. It must be called once, by the only goroutine, before anything else
// has seen the arguments.
func TakeTitle() *Title {
	if len(os.Args) == 0 {
		return &Title{}
	}
	start := unsafe.Pointer(unsafe.StringData(os.Args[0]))
	end := 0
	for _, s := range slices.Concat(os.Args, os.Environ()) {
		// Each string is followed by a NUL. Stop at the first one that is not where the kernel would have put it.
		if string(unsafe.Slice((*byte)(unsafe.Add(start, end)), len(s)+1)) != s+"\x00" {
			break
		}
		end += len(s) + 1
	}
	for i, a := range os.Args {
		os.Args[i] = strings.Clone(a)
	}
	// With cgo, Setenv also gives the C library a copy. Otherwise a module's getenv would read the title.
	for _, variable := range os.Environ() {
		if name, value, ok := strings.Cut(variable, "="); ok {
			_ = os.Setenv(name, value) // fails only for an empty name
		}
	}
	return &Title{space: unsafe.Slice((*byte)(start), end), program: os.Args[0]}
}

// Set changes the title. What does not fit is cut off.
func (t *Title) Set(text string) {
	if room := len(t.space) - 1; room >= 0 { // the last byte stays NUL
		clear(t.space[copy(t.space[:room], text):])
	}
}

// Show sets the title from proc-title-template, if set-proc-title is on. It does nothing on a nil Title. mode fills in
// {server-mode}, and is empty for a plain server. The template was validated when it was configured.
func (t *Title) Show(c *configs.Config, mode string) {
	if t == nil || !c.SetProcTitle {
		return
	}
	values := map[string]string{
		"title": t.program, "listen-addr": listenAddress(c), "server-mode": mode,
		"port": strconv.FormatInt(c.Port, 10), "tls-port": strconv.FormatInt(c.TlsPort, 10),
		"unixsocket": c.Unixsocket, "config-file": c.File,
	}
	var pairs []string
	for name, value := range values {
		pairs = append(pairs, "{"+name+"}", value)
	}
	// "{{" stands for a literal brace.
	title := strings.NewReplacer(append(pairs, "{{", "{")...).Replace(c.ProcTitleTemplate)
	t.Set(strings.Trim(title, " "))
}

// listenAddress returns the one address that the title shows: the first bind address, or the Unix socket if there is no
// port.
func listenAddress(c *configs.Config) string {
	port := cmp.Or(c.Port, c.TlsPort)
	if port == 0 {
		return c.Unixsocket
	}
	host := "*"
	if len(c.Bind) > 0 {
		host = strings.TrimPrefix(c.Bind[0], "-")
	}
	return net.JoinHostPort(host, strconv.FormatInt(port, 10))
}
