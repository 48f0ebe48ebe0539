package persist

import "valkey/server/engine"

// Commands implements [engine.Storage], by passing each call to the part of the storage that has it.
type Commands struct{ Storage *Storage }

// Persistence returns the fields of INFO persistence.
func (c Commands) Persistence() engine.Persistence { return c.Storage.Persistence() }

// ResetStats is [Storage.ResetStats].
func (c Commands) ResetStats() { c.Storage.ResetStats() }

// Save is [Saver.Save].
func (c Commands) Save() error { return c.Storage.Saver.Save() }

// BackgroundSave is [Saver.BackgroundSave].
func (c Commands) BackgroundSave(r engine.SaveRequest, inExec bool) (string, error) {
	return c.Storage.Saver.BackgroundSave(r, inExec)
}

// Flushed is [Saver.Flushed].
func (c Commands) Flushed() { c.Storage.Saver.Flushed() }

// RewriteLog is [Appender.RewriteLog].
func (c Commands) RewriteLog(inExec bool) (string, error) {
	return c.Storage.Appender.RewriteLog(inExec)
}

// HurryLog is [Appender.HurryLog].
func (c Commands) HurryLog() { c.Storage.Appender.HurryLog() }
