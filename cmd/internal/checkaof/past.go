package checkaof

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
	_ "time/tzdata" // for --at, as containers have no names of zones

	"github.com/urfave/cli/v2"

	"valkey/cmd/internal/commandline"
	"valkey/internal/vfs"
	"valkey/server"
	"valkey/server/aof"
	"valkey/server/persist"
)

// pastFlags are the options that list or recover earlier states of an AOF, without changing anything in its folder.
var pastFlags = []string{"--list", "--dump", "--at", "--before-flush", "--salvage"}

func asksForPast(words []string) bool {
	return slices.ContainsFunc(words, func(word string) bool {
		name, _, _ := strings.Cut(word, "=")
		return slices.Contains(pastFlags, name)
	})
}

// past is a parsed command line that uses pastFlags.
type past struct {
	list, salvage   bool
	dump, at, flush string
	log             string
	// keys is nil without --keys.
	keys []byte
	// sources are the operands of --salvage, which takes several of them instead of log.
	sources []string
	renames renames

	// version is the Valkey version that the dump names as its writer.
	version string
	out     io.Writer
}

var errPastUsage = errors.New("use --list FOLDER, or --dump FILE FOLDER with one of --at TIME, --before-flush " +
	"last|ID and --salvage; put a time with spaces in quotes")

// flags returns the flags with their current values as defaults, because parse reads a command line in several passes.
func (p *past) flags() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: "list", Value: p.list, Destination: &p.list},
		&cli.BoolFlag{Name: "salvage", Value: p.salvage, Destination: &p.salvage},
		&cli.StringFlag{Name: "dump", Value: p.dump, Destination: &p.dump},
		&cli.StringFlag{Name: "at", Value: p.at, Destination: &p.at},
		&cli.StringFlag{Name: "before-flush", Value: p.flush, Destination: &p.flush},
		&cli.GenericFlag{Name: "rename-command", Value: &p.renames},
		&cli.StringFlag{Name: "keys", Action: func(_ *cli.Context, pattern string) error {
			if pattern == "" || p.keys != nil {
				return errors.New("--keys takes one pattern")
			}
			p.keys = []byte(pattern)
			return nil
		}},
	}
}

func (p *past) parse(words []string) (err error) {
	var operands []string
	for len(words) > 0 { // Options may follow an operand, so parse again after each one.
		if words, err = commandline.Parse(p.flags(), words); err != nil {
			return fmt.Errorf("%w: %w", err, errPastUsage)
		}
		if len(words) > 0 {
			operands, words = append(operands, words[0]), words[1:]
		}
	}
	if p.keys != nil && p.at+p.flush == "" {
		return errors.New("--keys needs --at or --before-flush")
	}
	if p.salvage {
		p.sources = operands
		if p.list || p.dump == "" || p.at+p.flush != "" || len(operands) == 0 {
			return errPastUsage
		}
		return nil
	}
	lists := p.list && p.dump+p.at+p.flush == ""
	dumps := !p.list && p.dump != "" && (p.at == "") != (p.flush == "")
	if len(operands) != 1 || !lists && !dumps {
		return errPastUsage
	}
	p.log = operands[0]
	return nil
}

func (p *past) say(format string, args ...any) {
	_, _ = fmt.Fprintf(p.out, format+"\n", args...) // There is nowhere to report a failure to print.
}

func (p *past) run(words []string) error {
	if err := p.parse(words); err != nil {
		return err
	}
	names, err := newCommandNames(p.renames)
	if err != nil {
		return err
	}
	if p.salvage {
		return p.salvageDump()
	}
	archive, err := aof.OpenArchive(vfs.OS{}, p.log)
	if err != nil {
		return err
	}
	defer archive.Close()
	archive.SetNames(names.declared)
	defer p.warnOfUnknown(names)
	if p.list {
		return p.listSpans(archive)
	}
	return p.writeDump(archive)
}

func (p *past) warnOfUnknown(names *commandNames) {
	if len(names.unknown) > 0 {
		p.say("Warning: the files have the unknown commands %.80q, which may include a flush. If the server has "+
			"rename-command lines, add --rename-command OLD=NEW for each.", names.unknown)
	}
}

func (p *past) listSpans(archive *aof.Archive) (damage error) {
	flushes := 0
	for _, s := range archive.Spans() {
		if s.From == 0 {
			p.say("No timestamps (see aof-timestamp-enabled): %s", s.Name)
		} else {
			p.say("From %s to %s: %s", aof.FormatTime(s.From), aof.FormatTime(s.To), s.Name)
		}
		for _, f := range s.Flushes {
			flushes++
			p.say("  flush %d: %s", f.ID, describe(f))
		}
		damage = errors.Join(damage, s.Damage)
	}
	if flushes == 0 {
		p.say("There is no FLUSHALL or FLUSHDB.")
	}
	return damage
}

func describe(f aof.Flush) string {
	if f.Unix == 0 {
		return f.What + " at an unknown time"
	}
	return f.What + " at " + aof.FormatTime(f.Unix)
}

func (p *past) writeDump(archive *aof.Archive) error {
	dump, err := checkTarget(p.dump, p.log, archive.Folder)
	if err != nil {
		return err
	}
	find := p.beforeFlush
	if p.at != "" {
		find = p.atTime
	}
	point, err := find(archive)
	if err != nil {
		return err
	}
	syscall.Umask(0o077) // The dump holds all data, and is outside the server's protected folder.
	got, err := server.Recover(persist.Recovery{Point: point, Keys: p.keys, Dump: dump}, p.version, p.renames...)
	if err != nil {
		return err
	}
	p.say("Wrote %s with %d keys.", p.dump, got.Keys)
	if point.Unix != 0 {
		p.say("It has the writes up to %s.", aof.FormatTime(point.Unix))
	}
	p.sayUnserved(got.Unserved)
	if got.Expired > 0 {
		p.say("The deadlines of %d keys have passed by now, so a server will drop those.", got.Expired)
	}
	return nil
}

func (p *past) sayUnserved(keys int) {
	if keys > 0 {
		p.say("It leaves out %d keys of slots that this shard did not serve then, as during a move.", keys)
	}
}

// checkTarget rejects a dump path that cannot be written or lies among the AOF's files, before any work is done. It
// returns the dump's absolute path.
func checkTarget(dump, log, logFolder string) (string, error) {
	dump, err := filepath.Abs(dump)
	if err != nil {
		return "", err
	}
	folder, err := filepath.EvalSymlinks(filepath.Dir(dump))
	if err != nil {
		return "", fmt.Errorf("cannot write the dump: %w", err)
	}
	if info, err := os.Stat(dump); err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("cannot write the dump: %s is not a file", dump)
	}
	inLog := sameFile(dump, log)
	for ; !inLog && folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		// Only a folder with a manifest belongs to the AOF. The dump may go into the folder of a single-file AOF.
		manifests, _ := filepath.Glob(filepath.Join(folder, "*.manifest"))
		inLog = len(manifests) > 0 && sameFile(folder, logFolder)
	}
	if inLog {
		return "", errors.New("the dump must not be written among the append-only files: name a file in another folder")
	}
	return dump, nil
}

func sameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}

func (p *past) atTime(archive *aof.Archive) (aof.Point, error) {
	if strings.EqualFold(p.at, "now") {
		return archive.Latest()
	}
	now := time.Now()
	at, err := aof.ParseTime(p.at, now)
	if err != nil {
		return aof.Point{}, err
	}
	if at.Unix() > now.Unix() {
		return aof.Point{}, fmt.Errorf("%s is in the future: check its zone", aof.FormatTime(at.Unix()))
	}
	point, flushes, err := archive.At(at.Unix())
	if err != nil {
		return point, err
	}
	p.say("Going back to the end of the second %s.", aof.FormatTime(at.Unix()))
	if point.SilentSince != 0 {
		p.say("Warning: this server had not heard from a primary since %s. Unless it was the primary itself at the "+
			"chosen time, the dump may lack later writes: use the AOF of the server that was.",
			aof.FormatTime(point.SilentSince))
	}
	for _, f := range flushes {
		p.say("That is after the %s: see --before-flush.", describe(f))
	}
	return point, nil
}

func (p *past) beforeFlush(archive *aof.Archive) (aof.Point, error) {
	f, err := p.findFlush(archive)
	if err == nil {
		p.say("Going back to just before the %s.", describe(f))
	}
	return f.Before, err
}

// findFlush returns the flush that p.flush names: the last, the one with that ID, or the nth of those that are left.
func (p *past) findFlush(archive *aof.Archive) (aof.Flush, error) {
	if strings.EqualFold(p.flush, "last") {
		return archive.LastFlush()
	}
	n, err := strconv.ParseInt(p.flush, 10, 64)
	if err != nil || n < 1 {
		return aof.Flush{}, fmt.Errorf("--before-flush takes 'last' or an ID from --list, not %q", p.flush)
	}
	var all []aof.Flush
	for _, s := range archive.Spans() {
		all = append(all, s.Flushes...)
	}
	if i := slices.IndexFunc(all, func(f aof.Flush) bool { return f.ID == n }); i >= 0 {
		return all[i], nil
	}
	if n >= aof.FlushIDMin {
		return aof.Flush{}, fmt.Errorf("there is no flush %d: its file has been deleted since --list showed it, or is "+
			"another server's", n)
	}
	if n > int64(len(all)) {
		return aof.Flush{}, fmt.Errorf("there is no flush %d: --list shows %d", n, len(all))
	}
	return all[n-1], nil
}
