package checkaof

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/server"
	"valkey/server/aof"
	"valkey/server/repl"
	"valkey/server/setaside"
	"valkey/server/setaside/core"
)

// salvageDump writes a dump of all that can be read from p.sources: AOFs, dumps, or items of the set-aside folder.
func (p *past) salvageDump() (err error) {
	var logs [][]aof.Extent
	dump, partial := "", false
	for _, source := range p.sources {
		name := fileOf(source)
		base := filepath.Base(name)
		isCommands := base == setaside.TailFile || base == setaside.DiscardedFile
		if isCommands {
			if err := p.refuseUnrepeatable(name); err != nil {
				return err
			}
		}
		if (isCommands || base == setaside.ValuesFile) && len(logs) == 0 {
			partial = true
			p.say("The dump will have only the keys of the last writes, so restore takes it only with --keys or --database.")
		}
		archive, err := aof.OpenArchive(vfs.OS{}, name)
		if err != nil {
			return err
		}
		defer archive.Close()
		if dump, err = checkTarget(p.dump, name, archive.Folder); err != nil {
			return err
		}
		logs = append(logs, archive.Parts())
	}
	syscall.Umask(0o077) // The dump holds all data, and is outside the server's protected folder.
	got, err := server.Salvage(logs, dump, p.version, partial, p.renames...)
	if err != nil {
		return err
	}
	p.say("Wrote %s with %d keys.", p.dump, got.Keys)
	p.sayUnserved(got.Unserved)
	if got.SkippedBytes > 0 || got.FailedCommands > 0 {
		p.say("Warning: %d bytes could not be read, and %d commands failed. Check the data before you rely on it.",
			got.SkippedBytes, got.FailedCommands)
	}
	if got.Expired > 0 {
		p.say("The deadlines of %d keys have passed by now, so a server will drop those.", got.Expired)
	}
	return nil
}

// fileOf resolves a set-aside item that holds a dump or a tail (only the last writes) to the file to replay, and
// returns any other name unchanged. A tail's values take the place of its commands.
func fileOf(source string) string {
	item := source
	if filepath.Base(source) == setaside.TailFile {
		item = filepath.Dir(source)
	}
	if exists(filepath.Join(item, setaside.NoteFile)) {
		for _, file := range []string{setaside.ValuesFile, setaside.TailFile, setaside.DumpFile} {
			if exists(filepath.Join(item, file)) {
				return filepath.Join(item, file)
			}
		}
	}
	return source
}

// refuseUnrepeatable fails for a tail whose commands would have another effect on other data, and prints them in the
// syntax of valkey-cli.
func (p *past) refuseUnrepeatable(name string) error {
	tail, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	culprit, err := server.Unrepeatable(tail)
	if err != nil || culprit == "" {
		return err
	}
	for c := range aof.Salvage(tail) {
		if c.Argv == nil || repl.ChangesNothing(c.Argv[0]) {
			continue
		}
		var line []byte
		for _, word := range c.Argv {
			line = append(resp.AppendQuoted(line, word), ' ')
		}
		p.say("%s", line[:len(line)-1])
	}
	return fmt.Errorf("the last writes were kept without their values, and %q is right only on the data that it was run "+
		"on. The commands are printed above: repeat those that still apply", culprit)
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// keepBeforeCut copies an AOF to the set-aside folder before it is truncated, if its server has been in strict mode,
// because truncating drops all later writes. It returns the copy's folder, or "" for any other server's AOF.
func keepBeforeCut(log string) (item string, err error) {
	log, err = filepath.Abs(log)
	if err != nil {
		return "", err
	}
	folder := setaside.Folder{FS: vfs.OS{}, Dir: filepath.Dir(filepath.Dir(log))}
	if !folder.WasStrict() {
		return "", nil
	}
	// If Glob fails, no manifest is found, and the file is then not treated as a server's AOF.
	manifests, _ := filepath.Glob(filepath.Join(filepath.Dir(log), "*.manifest"))
	if filepath.Ext(log) == ".manifest" {
		manifests = []string{log}
	}
	if len(manifests) != 1 {
		return "", nil
	}
	files, err := aof.FindFiles(folder.FS, manifests[0])
	if err != nil {
		return "", err
	}
	note := setaside.Note{
		Time: time.Now(), Reason: core.Damaged, Form: setaside.Log, Position: "unknown", Successor: "none",
	}
	name, err := folder.Add(note, func(to string) error { return files.Duplicate(folder.FS, to, true) })
	if err != nil {
		return "", fmt.Errorf("%w. Free disk space, or remove %s to cut the files without a copy", err,
			filepath.Join(folder.Dir, setaside.MarkerFile))
	}
	item = filepath.Join(folder.Dir, setaside.FolderName, name)
	return item, giveToOwnerOf(log, item)
}

// giveToOwnerOf chowns a set-aside item to the owner of log if this process is root, so that the server can read and
// delete the item.
func giveToOwnerOf(log, item string) error {
	var owner syscall.Stat_t
	if err := syscall.Stat(log, &owner); err != nil || os.Geteuid() != 0 {
		return err
	}
	files, err := os.ReadDir(item)
	names := []string{filepath.Dir(item), item}
	for _, f := range files {
		names = append(names, filepath.Join(item, f.Name()))
	}
	for _, name := range names {
		if err == nil {
			err = os.Lchown(name, int(owner.Uid), int(owner.Gid))
		}
	}
	return err
}
