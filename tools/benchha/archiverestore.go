package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/archive/place"
	"valkey/testenv"
	"valkey/testenv/fakes3"
)

const aofManifest = "file base.rdb seq 1 type b\nfile incr.aof seq 1 type i\n"

// restores compares a dump and a whole restore with a server's load of the same base and writes.
func (a *archiveSite) restores(ctx context.Context) error {
	if err := a.records().fill(a.primary); err != nil {
		return err
	}
	if err := errors.Join(a.startArchivers(ctx), a.destroyFleet()); err != nil {
		return err
	}
	if err := a.makePast(ctx); err != nil {
		return err
	}
	for range a.rounds {
		load, err := a.timeLoad(ctx)
		if err != nil {
			return err
		}
		dump, err := a.timeDump(ctx)
		if err != nil {
			return err
		}
		a.add("dump / load", dump/load)
	}
	if err := os.RemoveAll(a.aofFolder()); err != nil { // The fleets need its room.
		return err
	}
	for range a.rounds {
		restore, err := a.timeRestore(ctx)
		if err != nil {
			return err
		}
		a.add("restore / load", restore/median(a.figures["load, s"]))
	}
	return nil
}

func (a *archiveSite) aofFolder() string { return filepath.Join(a.dir, "appendonlydir") }

// writesBefore counts the writes of the fill, and of so many segments.
func (a *archiveSite) writesBefore(segment int) int {
	return (a.megabytes + segment*a.rate) * recordsPerMB
}

// stopwatch returns a function that records the seconds from now on, and returns them.
func (a *archiveSite) stopwatch(row string) (stop func() float64) {
	syscall.Sync()
	began := time.Now()
	return func() float64 {
		took := time.Since(began).Seconds()
		a.add(row+", s", took)
		return took
	}
}

func (a *archiveSite) timeLoad(ctx context.Context) (float64, error) {
	stop := a.stopwatch("load")
	server, err := a.loadServer(ctx, "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0")
	if err != nil {
		return 0, err
	}
	defer kill(server)
	took := stop()
	used, err := testenv.CPUTime(server.PID)
	a.add("load, s of CPU", used.Seconds())
	return took, errors.Join(err, a.records().check(&server.Node, a.writesBefore(a.segments)))
}

func (a *archiveSite) timeDump(ctx context.Context) (float64, error) {
	file, stop := filepath.Join(a.dir, "out.rdb"), a.stopwatch("dump")
	ended, err := a.archive(ctx, "dump", "--from", bucket, file)
	if err != nil {
		return 0, err
	}
	a.add("dump, s of CPU", (ended.UserTime() + ended.SystemTime()).Seconds())
	return stop(), os.Remove(file)
}

func (a *archiveSite) timeRestore(ctx context.Context) (float64, error) {
	if err := a.replaceFleet(ctx); err != nil {
		return 0, err
	}
	stop := a.stopwatch("restore")
	if err := a.restore(ctx); err != nil {
		return 0, err
	}
	return stop(), errors.Join(a.records().check(a.primary, a.writesBefore(a.segments)), a.destroyFleet())
}

// loadServer returns a lone server once it has loaded the files in the site's folder.
func (a *archiveSite) loadServer(ctx context.Context, args ...string) (*process, error) {
	port, err := testenv.ReservePort(0)
	if err != nil {
		return nil, err
	}
	p := newProcess(port)
	if err := p.startServer(a.dir, a.ours, append(args, "--dbfilename", "dump.rdb")...); err != nil {
		return nil, err
	}
	isOver := testenv.Until(func() bool { return !p.child.Running() || p.answers() == nil })
	if err := cmp.Or(testenv.Poll(ctx, archivePatience, isOver), p.answers()); err != nil {
		kill(p)
		return nil, errors.Join(err, errors.New(p.child.LogTail()))
	}
	return p, nil
}

// onlyChain fails unless the bucket has one chain with one base.
func (a *archiveSite) onlyChain(ctx context.Context) (place.Place, *catalog.Chain, error) {
	file := filepath.Join(a.dir, "credentials")
	if err := os.WriteFile(file, []byte(fakes3.Credentials), 0o600); err != nil {
		return nil, nil, err
	}
	stored, err := place.Open(bucket, place.S3Options{Endpoint: a.s3.URL, Region: "us-east-1", CredentialsFile: file})
	if err != nil {
		return nil, nil, err
	}
	all, err := catalog.Open(ctx, stored, "")
	if err != nil {
		return nil, nil, err
	}
	if len(all.Chains) != 1 || len(all.Chains[0].Bases) != 1 {
		return nil, nil, errors.New("the archive has begun again, so it has a gap")
	}
	return stored, all.Chains[0], nil
}

// makePast extends the archive of a fleet without writes by -segments seconds, and writes the same as an AOF.
func (a *archiveSite) makePast(ctx context.Context) error {
	a.s3.SetDelay(0)
	defer a.s3.SetDelay(s3Delay)
	stored, chain, err := a.onlyChain(ctx)
	folder := a.aofFolder()
	if err := errors.Join(err, os.Mkdir(folder, 0o755)); err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(folder, "incr.aof"))
	if err != nil {
		return err
	}
	return errors.Join(unpackBase(ctx, chain, filepath.Join(folder, "base.rdb")),
		os.WriteFile(filepath.Join(folder, "appendonly.aof.manifest"), []byte(aofManifest), 0o644),
		a.addSegments(ctx, stored, chain, log), log.Close())
}

func unpackBase(ctx context.Context, chain *catalog.Chain, name string) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	err = chain.ReadDump(ctx, chain.LastBase(), func(packed io.Reader) error {
		return object.Unpack(packed, nil, func(content *bufio.Reader) error {
			_, err := io.Copy(file, content)
			return err
		})
	})
	return errors.Join(err, file.Close())
}

func (a *archiveSite) addSegments(ctx context.Context, to place.Place, chain *catalog.Chain, log io.Writer) error {
	var commands []byte
	var packed bytes.Buffer
	var w object.SegmentWriter
	s := chain.Tail
	for i := range a.segments {
		commands = a.records().appendWrites(commands[:0], a.writesBefore(i), a.rate*recordsPerMB)
		s.Start, s.End = s.End, s.End+int64(len(commands))
		s.Second, s.Next = s.Next, s.Next+1
		s.Written = s.End
		name := s.Name(chain.Name)
		packed.Reset()
		_, err := log.Write(commands)
		if err := errors.Join(err, w.Begin(&packed, nil), w.Add(s.Start, commands), w.Finish(name)); err != nil {
			return err
		}
		content := io.NewSectionReader(bytes.NewReader(packed.Bytes()), 0, int64(packed.Len()))
		if err := to.Put(ctx, name, content); err != nil {
			return err
		}
		a.add("a segment's stored size, %", 100*float64(packed.Len())/float64(len(commands)))
	}
	return nil
}
