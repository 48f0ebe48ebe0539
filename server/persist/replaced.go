package persist

import (
	"cmp"
	"time"

	"valkey/configs"
	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/server/engine"
	rule "valkey/server/setaside/core"
)

// past is what the server knows about the earlier states that its AOFs can recover. The engine lock guards all but
// reach, which only KeepLog uses.
type past struct {
	*server
	// restored is true from a restore, here or on the primary, until a new AOF has replaced that of the former data.
	restored bool
	// ended is when the AOF was switched off, until a new one has replaced it. Otherwise it is zero.
	ended time.Time

	// gapsAtBase and gapsAtRewrite are the counts of [effects.Log.Gaps] at the snapshots of the AOF's base, and of the
	// latest rewrite.
	gapsAtBase, gapsAtRewrite uint64

	reach aof.Reach
	// oldest is the last result of reach.
	oldest int64
	// started and resumed are the Unix times at which the process began, and at which CONFIG SET last switched the AOF or
	// its timestamps. The files may not show the gap before resumed.
	started, resumed int64
}

// keepReplaced preserves the AOF files that w is about to replace, for aof-keep-replaced-seconds, or so that another
// point can be chosen after a restore. A failure does not stop the rewrite, which may be what frees the disk. complete
// says that the files have taken every effect up to the rewrite.
func (p *past) keepReplaced(w *aof.Rewrite, complete bool) {
	var how aof.Ending
	wanted := false
	p.Hold(func() {
		how = aof.Ending{
			At: p.ended, Restored: p.restored && p.config.SetAside != configs.SetAsideNo,
			// A C module can change data without an effect. Without a timestamp, only its base would date the new AOF.
			Continued: complete && !p.restored && p.gapsAtBase == p.gapsAtRewrite && p.config.AofTimestampEnabled &&
				engine.Feature[Libraries](&p.engine.Parts) == nil,
		}
		wanted = how.Restored || p.config.AofKeepReplacedSeconds > 0
	})
	if !wanted {
		return
	}
	err := w.KeepReplaced(p.keeper.Folder().FS, how)
	if err != nil {
		p.log.Warn().Err(err).Msg("Cannot keep the replaced AOF files, so no time before this rewrite can be gone back to")
	}
	if vfs.IsFull(err) {
		p.keeper.NoteCut(time.Now())
	}
}

// end is called when the AOF is switched off.
func (p *past) end() {
	if p.ended.IsZero() {
		p.ended = time.Now()
	}
}

// measure updates p.oldest from the AOF with the given manifest. The caller holds appender.files.
func (p *past) measure(manifest string) {
	oldest := p.reach.Oldest(p.fs, manifest)
	p.Hold(func() { p.oldest = oldest })
}

// datesWrites reports whether writes go to a complete AOF, with timestamps.
func (a *Appender) datesWrites() bool { return a.config.AofTimestampEnabled && a.Durable() >= 0 }

// resumePast is called when CONFIG SET has switched the AOF or its timestamps.
func (a *Appender) resumePast() {
	a.past.resumed = time.Now().Unix()
	a.wakeKeepLog()
}

// oldestTime returns the Unix time from which on every second can be recovered, or 0 if none can.
func (p *past) oldestTime(datesWrites bool) int64 {
	if !datesWrites {
		return 0
	}
	return max(cmp.Or(p.oldest, p.started), p.resumed)
}

// isShort reports whether a part of the last aof-keep-replaced-seconds was lost for lack of room.
func (p *past) isShort() bool {
	return time.Since(p.keeper.Usage().Cut) < time.Duration(p.config.AofKeepReplacedSeconds)*time.Second
}

// ForecastRestore implements persistence.History.
func (a *Appender) ForecastRestore(whole bool, bytes int64) func() (time.Time, error) {
	c := a.config
	r := rule.Restore{
		Whole: whole, Bytes: bytes, Saves: len(c.Save) > 0,
		Keeps: c.AofKeepReplacedSeconds > 0 || whole && c.SetAside != configs.SetAsideNo,
	}
	if !a.schedule.Log.On || !r.Keeps && !c.AofTimestampEnabled { // No history is promised.
		return func() (time.Time, error) { return time.Time{}, nil }
	}
	if growth := min(c.AutoAofRewritePercentage, growthMax); growth > 0 {
		base := a.aof.Status().BaseSize
		r.RewriteAt = max(base+base/100*growth, c.AutoAofRewriteMinSize)
	}
	return func() (time.Time, error) { return a.keeper.Forecast(time.Now(), r) }
}
