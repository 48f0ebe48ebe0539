package persist

import (
	"errors"
	"slices"
	"strings"

	"valkey/frontend/command"
	"valkey/server/engine"
)

// withoutData lists the commands of a replication stream that are skipped inside a snapshot, because they change no
// data. MULTI and EXEC are needless, since no client sees a load before its end. So is SELECT, since the snapshot names
// each command's database.
var withoutData = []string{"multi", "exec", "select", "ping", "replconf", "publish", "spublish"}

var (
	errEmbeddedNoWrite = errors.New("it is not a write that this server knows")
	errEmbeddedFailed  = errors.New("it has failed, so the data would be wrong")
)

// runEmbedded runs a command that is stored between the keys of a snapshot; see snapshot.LoadOptions.Run. Only writes
// may run, so that an RDB file cannot administer the server.
func (l *loader) runEmbedded(db int, argv [][]byte, functions *[][]byte) error {
	switch name := strings.ToLower(string(argv[0])); {
	case slices.Contains(withoutData, name):
		return nil
	case name == "flushall": // The real command would also save, overwriting the file that is being read.
		l.engine.Keyspace.FlushAll(false)
		return nil
	case name == "function":
		return l.onFunctions(functions, func() error { return l.replayWrite(db, argv) })
	}
	return l.replayWrite(db, argv)
}

func (l *loader) replayWrite(db int, argv [][]byte) error {
	e := l.engine
	cmd, known := e.Cmds.Lookup(argv)
	if !known || !cmd.Flags.Has(command.Write) || cmd.Flags.Has(command.Admin) || cmd.Is("migrate") {
		return errEmbeddedNoWrite
	}
	one := []engine.Prepared{{Client: e.NewReplayClient(), Argv: argv}}
	one[0].Client.DB = db
	e.Prepare(one)
	failures := e.Stats.UnexpectedErrors
	err := e.Replay(&one[0])
	if err == nil && e.Stats.UnexpectedErrors > failures {
		return errEmbeddedFailed
	}
	return err
}

// onFunctions calls run, a FUNCTION command, with the snapshot's function libraries (codes) swapped in, and stores the
// result in codes. The server's libraries are put back, since the snapshot's take effect only after the load.
func (l *loader) onFunctions(codes *[][]byte, run func() error) error {
	own, err := l.readFunctions(l.scripts.Codes())
	if err != nil {
		return err
	}
	loaded, err := l.readFunctions(*codes)
	if err != nil {
		return err
	}
	l.scripts.Replace(loaded)
	defer l.scripts.Replace(own)
	err = run()
	*codes = l.scripts.Codes()
	return err
}
