package persist

import (
	"fmt"
	"os"

	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/datafile"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/persist/core"
	"valkey/server/snapshot"
	"valkey/store/envelope"
	"valkey/store/rdb"
)

// Saver saves the RDB file, and keeps INFO's statistics on that. The engine lock guards it.
type Saver struct {
	*Scheduler
	// aux returns the fields that tie a new file to the AOF.
	aux func() []snapshot.Aux

	startedAt clock.Instant
	// lastTook is the duration of the last background save in seconds, or -1 if there was none.
	lastTook int64
	// saves counts every save of the RDB file that was begun, for whatever reason.
	saves int64
	// counted is INFO's count of SAVE commands and background saves since CONFIG RESETSTAT.
	counted     int64
	lastOld     int64
	nextCheckMs clock.Instant
}

// foregroundFile returns the temporary path for SAVE. A fixed name is enough, since only one SAVE runs at a time.
func (s *Saver) foregroundFile() string {
	return shell.PathInDir(s.config, fmt.Sprintf("temp-%d.rdb", os.Getpid()))
}

// fileOptions returns the options for a snapshot that is written to temp and then renamed over the RDB file.
func (s *Saver) fileOptions(temp string, codec envelope.Codec) snapshot.Options {
	f := &snapshot.File{
		FS: s.fs, Temp: temp, Name: s.DataFile(), Warrant: s.preserver.dumpWarrant(temp),
		Incremental: s.config.RdbSaveIncrementalFsync,
	}
	o := s.Jobs.Options(f, rdb.V80, false)
	o.Aux = append(o.Aux, s.aux()...)
	o.CompressWith(codec)
	return o
}

// SaveNow saves the RDB file synchronously, blocking all clients. If a background save is running, the caller must have
// aborted it.
func (s *Saver) SaveNow() error {
	s.saves++
	s.announce(observe.SaveBegins, nil)
	if err := s.Jobs.snapshotNow(s.fileOptions(s.foregroundFile(), s.FileCodec())); err != nil {
		s.log.Warn().Err(err).Msg("Error saving the DB")
		return err
	}
	s.log.Info().Msg("Saved the RDB file")
	s.stepAt(core.SavedNow{}, clock.Read()) // Read the clock anew: the engine's cached time is from before the save.
	return nil
}

// SaveTo saves the data atomically to a file that a module has named, blocking all clients.
func (s *Saver) SaveTo(name string) error {
	s.announce(observe.SaveBegins, nil)
	f := &snapshot.File{
		FS: s.fs, Temp: fmt.Sprintf("%s.%d.tmp", name, os.Getpid()), Name: name, Warrant: datafile.Ordered,
		Incremental: s.config.RdbSaveIncrementalFsync,
	}
	err := s.Jobs.snapshotNow(s.Jobs.Options(f, rdb.V80, false))
	if err == nil {
		s.preserver.claimDump(name)
	}
	return err
}

// SaveFor starts a background save for a disk-based full sync, in a codec that the replica can read. ended is called
// with the result, under the engine lock.
func (s *Saver) SaveFor(codec envelope.Codec, ended func(error)) error {
	_, err := s.startSave(core.Save{}, codec, ended)
	return err
}

func (s *Saver) startSave(save core.Save, codec envelope.Codec, ended func(error)) (core.Answer, error) {
	s.saves++
	s.counted++
	_, err := s.Jobs.Start(Save, s.fileOptions(s.Jobs.tempFile("rdb"), codec), func(r snapshot.Result) {
		s.saved(r)
		if ended != nil {
			ended(r.Err)
		}
	})
	if err != nil {
		s.log.Warn().Err(err).Msg("Can't save in background")
	} else {
		s.startedAt = s.engine.Now()
		s.log.Info().Msg("Background saving started")
	}
	return s.step(core.SaveTried{Save: save, Failed: err != nil}), err
}

// saved is called when a background save ends. It logs the result and reports it to the schedule.
func (s *Saver) saved(r snapshot.Result) {
	outcome := outcomeOf(r.Err)
	switch outcome {
	case core.Succeeded:
		s.log.Info().Msg("Saved the RDB file")
		s.log.Info().Int("keys", r.Keys).Int64("bytes", r.Bytes).Int64("old_bytes", r.OldBytes).
			Int64("took_ms", r.Took.Milliseconds()).Int64("longest_stall_us", r.LongestStall.Microseconds()).
			Msg("Background save complete")
		s.lastOld = r.OldBytes
	case core.Unwanted:
		s.log.Warn().Msg("Background saving was cancelled")
	case core.Failed:
		s.log.Warn().Err(r.Err).Msg("Background save failed")
	}
	s.lastTook = s.engine.Now().SecondsSince(s.startedAt)
	s.step(core.SaveEnded{Outcome: outcome})
}

// SaveIfDue starts a background save if one is due. It returns when it must run next.
func (s *Saver) SaveIfDue(nowMs clock.Instant) (nextMs clock.Instant) {
	if nowMs >= s.nextCheckMs {
		s.nextCheckMs = nowMs + core.TickMs
		s.step(core.SaveTick{})
	}
	return s.nextCheckMs
}

// Save implements SAVE.
func (s *Saver) Save() error {
	if s.Running(Save, Sync) {
		return engine.ErrSaveRunning
	}
	s.counted++
	if s.SaveNow() != nil {
		return engine.ErrSaveFailed
	}
	return nil
}

// BackgroundSave implements BGSAVE.
func (s *Saver) BackgroundSave(r engine.SaveRequest, inExec bool) (string, error) {
	var ev core.Event = core.SaveAsked{Schedule: r == engine.SaveSchedule, InExec: inExec}
	if r == engine.SaveCancel {
		ev = core.CancelAsked{}
	}
	switch s.step(ev) {
	case core.Started:
		return "Background saving started", nil
	case core.Scheduled:
		return "Background saving scheduled", nil
	case core.Cancelled:
		return "Background saving cancelled", nil
	case core.Unscheduled:
		return "Scheduled background saving cancelled", nil
	case core.Runs:
		return "", engine.ErrSaveRunning
	case core.OtherRuns:
		return "", engine.ErrOtherChild
	case core.NoneRuns:
		return "", engine.ErrNoSaveRunning
	default:
		return "", engine.ErrSaveFailed
	}
}

// Flushed is called when all databases have been flushed. It cancels any save of the old data and, if there are save
// points, saves the empty data set. Otherwise the old data would return at the next start.
func (s *Saver) Flushed() {
	s.Jobs.Abort(ErrUnwanted, Save, Sync)
	if len(s.config.Save) > 0 {
		_ = s.SaveNow() // SaveNow logs its errors.
	}
}
