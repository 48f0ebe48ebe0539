package configs

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"valkey/internal/textfile"
	"valkey/internal/vfs"
)

// Source is where a configuration comes from.
type Source struct {
	FS vfs.FS
	// Dir is the absolute working directory of the process, and the initial value of the dir directive.
	Dir string
	// Args are the program's arguments, without its name.
	Args []string
	// Stdin is read if an argument "-" asks for it.
	Stdin io.Reader

	// Texts, unless nil, caches all that is read. A text that it already has is not read again.
	Texts Texts

	// Sentinel says that the program is a sentinel. It then accepts `sentinel` lines, and needs a file in which to store
	// its state.
	Sentinel bool

	// Unprotected makes protected-mode default to no, and http-bind to all addresses, as in container images.
	Unprotected bool
}

// Texts are the contents of files by their paths, and those of standard input under "-". They let a second process load
// the same configuration, though a pipe can be read only once.
type Texts map[string][]byte

// get returns the cached text for name, or else calls read and caches the result.
func (t Texts) get(name string, read func() ([]byte, error)) ([]byte, error) {
	if data, ok := t[name]; ok {
		return data, nil
	}
	data, err := read()
	if err == nil && t != nil {
		t[name] = data
	}
	return data, err
}

// Load reads the configuration that the arguments name: [file] [-] [--name value…]… with "-" at either end. The file
// overrides the defaults, standard input overrides the file, and the options override them all. An error is a
// *LoadError.
func Load(src Source) (*Config, error) {
	c := New()
	c.Dir = src.Dir
	l := &loader{fs: src.FS, texts: src.Texts, server: &c.Server, inherited: map[*Directive]string{},
		included: map[*Directive]bool{}, overruling: overruling{last: map[string]setting{}},
		baseline: baseline{files: map[string]digest{}}}
	if src.Sentinel {
		c.Sentinel = NewSentinel()
		l.sentinel = c.Sentinel
		l.sentinelIncluded = map[sentinelSetting]bool{}
		l.setDefault("port", strconv.Itoa(sentinelPort))
	}
	if src.Sentinel || src.Unprotected {
		l.setDefault("protected-mode", "no")
	}
	if src.Unprotected {
		l.setDefault("http-bind", "*", "-::*")
	}
	if err := l.load(c, src); err != nil {
		if refused, ok := errors.AsType[*LoadError](err); ok {
			refused.Partial = c
		}
		return nil, err
	}
	c.Warnings = l.warnings
	c.inherited = l.inherited
	c.included = l.included
	c.sentinelIncluded = l.sentinelIncluded
	c.baseline = l.baseline
	c.HasState = l.hasState()
	if l.unreported > 0 {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%d more warnings about the configuration are not shown", l.unreported))
	}
	return c, nil
}

// loader fills a Server from lines.
type loader struct {
	fs        vfs.FS
	texts     Texts
	server    *Server
	inherited map[*Directive]string // see Config
	// included marks the directives in the inherited map whose value comes from an included file.
	included   map[*Directive]bool
	overruling overruling
	// saved is set once a save line has replaced the default save points. Further save lines add to it.
	saved bool
	// depth is the nesting depth of the include being read; 0 outside any.
	depth int
	// files counts the files read so far.
	files    int
	baseline baseline
	// refused is the error for the first line that was refused.
	refused *LoadError

	moduleLines []moduleLine
	// redisLines holds the settings of Redis's modules, in order. A later one overrides an earlier one.
	redisLines []offer
	libraries  []Library

	sentinel         *Sentinel // nil in a data server
	queued           []sentinelLine
	sentinelIncluded map[sentinelSetting]bool // see Config

	warnings []string
	// unreported counts the warnings beyond warningsMax.
	unreported int
}

// setDefault overrides the table's default for a directive.
func (l *loader) setDefault(name string, values ...string) {
	d, _ := Lookup(name)
	if err := d.set(l.server, values); err != nil {
		panic("BUG: configs: default of " + name + ": " + err.Error())
	}
	l.inherited[d] = strings.Join(values, " ")
}

func (l *loader) load(c *Config, src Source) (err error) {
	args := parseArgs(src.Args)
	var text string
	if args.file != "" {
		c.File = joinPath(src.Dir, args.file)
		if text, err = l.readFile(c.File); err != nil {
			return err
		}
	}
	fileLines := strings.Count(text, "\n") + 1
	if args.stdin {
		piped, err := readStdin(src)
		if err != nil {
			return &LoadError{Reason: "Can't read the configuration from standard input: " + Strerror(err)}
		}
		text += piped
	}
	l.parse(c.File, fileLines, text+"\n"+args.lines)
	if l.refused != nil {
		return l.refused
	}
	c.includesDefaultUser = slices.ContainsFunc(c.User, func(u UserLine) bool {
		return u.Words[0] == "default" && u.Place.File != c.File && u.Place.File != ""
	})
	if s, ok := l.overruling.last["requirepass"]; ok && s.place.File != c.File {
		c.outsidePassword = &s.value
	}
	l.resolveDuplicates(c.File)
	if err := l.finishModules(c); err != nil {
		return err
	}
	if err := l.finish(); err != nil || l.sentinel == nil {
		return err
	}
	if err := l.loadSentinel(); err != nil {
		return err
	}
	return checkStateFile(src.FS, c.File)
}

func readStdin(src Source) (string, error) {
	data, err := src.Texts.get("-", func() ([]byte, error) {
		return io.ReadAll(io.LimitReader(src.Stdin, fileBytesMax+1))
	})
	if err != nil {
		return "", err
	}
	if len(data) > fileBytesMax {
		return "", syscall.EFBIG
	}
	return decode(data)
}

// decode returns the text of a configuration file, in whichever encoding and with whichever line ends it was saved.
func decode(data []byte) (string, error) {
	text, err := textfile.Decode(data)
	return textfile.WithLineFeeds(text), err
}

// warn records something about a line that the operator should know, although the server starts.
func (l *loader) warn(place SourceLine, format string, args ...any) {
	if len(l.warnings) == warningsMax {
		l.unreported++
		return
	}
	l.warnings = append(l.warnings, place.String()+": "+fmt.Sprintf(format, args...))
}

// parse applies the lines of text. The first fileLines lines come from file, and the rest from standard input or the
// command line.
func (l *loader) parse(file string, fileLines int, text string) {
	for n, line := range textfile.Lines(text) {
		if n > fileLines {
			file = ""
		}
		place := SourceLine{file, n, line}
		err := l.parseLine(place)
		if err == nil || l.refused != nil {
			continue
		}
		var ok bool
		if l.refused, ok = errors.AsType[*LoadError](err); !ok {
			l.refused = place.Refuse(Strerror(err))
		}
	}
}

// logging lists the directives that are still applied after a line was refused, so that the error can be written to the
// log.
var logging = []string{"dir", "include", "logfile", "log-format", "log-timestamp-format", "syslog-enabled",
	"syslog-ident", "syslog-facility"}

func (l *loader) parseLine(place SourceLine) error {
	if place.Text == "" || place.Text[0] == '#' {
		if place.Text == rewriteMark && l.depth == 0 {
			l.overruling.marked = place.File
		}
		if strings.Contains(place.Text, "\r") {
			l.warn(place, "the comment continues past a carriage return: end each line with LF or CRLF")
		}
		return nil
	}
	words, ok := splitWords(place.Text)
	if !ok {
		return l.unless(l.sentinel != nil && isKnown(place.Text), place, errUnbalanced)
	}
	if len(words) == 0 {
		return nil
	}
	name := strings.ToLower(words[0])
	if l.refused != nil && !slices.Contains(logging, name) {
		return nil
	}
	if err := l.directive(place, name, words[1:]); err != nil {
		return err
	}
	if text := doubt(place.Text, words); text != "" {
		l.warn(place, "%s may not mean what was intended. %s", name, text)
	}
	return nil
}

// retired directives had a meaning in older versions; a line with one is skipped.
var retired = []string{"list-max-ziplist-entries", "list-max-ziplist-value", "lua-replicate-commands",
	"io-threads-do-reads", "dynamic-hz", "events-per-io-thread", "sanitize-dump-payload", "bgsave-default-method"}

func (l *loader) directive(place SourceLine, name string, args []string) error {
	if d, ok := Lookup(name); ok {
		return l.set(place, d, args)
	}
	switch {
	case slices.Contains(retired, name) && len(args) == 1:
		return nil
	case name == "include" && len(args) == 1:
		return l.include(place, args[0])
	case name == "rename-command" && len(args) == 2:
		l.server.RenameCommand = append(l.server.RenameCommand, Rename{args[0], args[1], place})
		return nil
	case name == "user" && len(args) >= 1:
		l.server.User = append(l.server.User, UserLine{args, place})
		return nil
	case name == "role" && len(args) >= 1:
		l.server.Role = append(l.server.Role, RoleLine{args, place})
		return nil
	case name == "loadmodule" && len(args) >= 1:
		return l.loadModule(place, args[0], args[1:])
	case isRedisOnly(name) && len(args) >= 1:
		return l.redisLine(place, name, strings.Join(args, " "))
	case name == "sentinel" && len(args) == 0 && l.sentinel != nil:
		return nil // The option --sentinel only selects the program.
	case name == "sentinel" && l.sentinel == nil:
		return refusal("sentinel directive while not in sentinel mode")
	case name == "sentinel":
		return l.queueSentinel(place, args)
	case l.sentinel == nil && isModuleDirective(name) && len(args) >= 1:
		l.noteModuleLine(place, nil, name, args)
		return nil
	}
	return refusal("Bad directive or wrong number of arguments")
}

func (l *loader) set(place SourceLine, d *Directive, args []string) error {
	switch {
	case !d.Has(MultiArg):
		if len(args) != 1 {
			return errArgCount
		}
		args = []string{l.translate(place, d, args[0])}
	case len(args) == 1 && args[0] != "":
		// A list may come as one word, as it does from the command line: --save "900 1".
		var ok bool
		if args, ok = splitWords(args[0]); !ok {
			return errUnbalanced
		}
	}
	if d.Name == "save" && !l.saved {
		l.saved = true
		l.server.Save = nil
	}
	if err := d.set(l.server, args); err != nil {
		return err
	}
	if d.Module != nil {
		l.noteModuleLine(place, d.Module, d.Name, args)
	}
	if d.Name == "dir" {
		return l.checkDir()
	}
	if l.depth > 0 {
		l.inherited[d], l.included[d] = d.get(l.server), true
	}
	if !slices.Contains(cumulative, d.Name) {
		l.noteSetting(place, d.Name, d.get(l.server))
	}
	return nil
}

// checkDir verifies that dir is a directory. It runs as soon as the line is read, because later includes are relative
// to dir.
func (l *loader) checkDir() error {
	f, err := l.fs.Stat(l.server.Dir)
	if err != nil {
		return err
	}
	if !f.IsDir() {
		return errNotDir
	}
	return nil
}

// finish runs the checks that depend on more than one line.
func (l *loader) finish() error {
	if l.server.Logfile != "" {
		name := joinPath(l.server.Dir, l.server.Logfile)
		f, err := l.fs.OpenAppend(name, 0o644)
		if err != nil {
			return &LoadError{
				Reason: "Can't open the log file: " + Strerror(err),
				Hint:   "logfile is " + name + "; its folder must exist, and this user must be allowed to write there.",
			}
		}
		_ = f.Close() // Nothing was written; the file was only opened as a test.
	}
	if err := l.server.CheckStrict(); err != nil {
		return &LoadError{Reason: err.Error()}
	}
	if err := l.server.CheckEvictable(); err != nil {
		return &LoadError{Reason: err.Error()}
	}
	if l.server.ElectingCluster() && l.server.Replicaof.Host != "" {
		return &LoadError{Reason: "replicaof directive not allowed in cluster mode"}
	}
	return nil
}
