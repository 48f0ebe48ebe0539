package certs

import (
	"crypto/tls"

	"valkey/internal/vfs"
)

// Renewing is a configuration that is kept up to date with its files. It belongs to one goroutine.
type Renewing struct {
	fsys        vfs.FS
	settings    Settings
	fingerprint string // of the files that config was made of
	config      *tls.Config
	load        func() (*tls.Config, error)
}

// NewRenewing reads the files of a Client for the first time.
func NewRenewing(fsys vfs.FS, s Settings) (*Renewing, error) {
	return newRenewing(fsys, s, func() (*tls.Config, error) { return Client(fsys, s, false) })
}

// NewRenewingServer is NewRenewing for the side that accepts connections.
func NewRenewingServer(fsys vfs.FS, s Settings) (*Renewing, error) {
	return newRenewing(fsys, s, func() (*tls.Config, error) {
		loaded, err := Load(fsys, s)
		if err != nil {
			return nil, err
		}
		return loaded.Server, nil
	})
}

func newRenewing(fsys vfs.FS, s Settings, load func() (*tls.Config, error)) (*Renewing, error) {
	r := &Renewing{fsys: fsys, settings: s, load: load}
	if _, err := r.Current(); err != nil {
		return nil, err
	}
	return r, nil
}

// Current reads the files again if they have changed. While they cannot be used, as when a certificate has come before
// its key, it returns the last good configuration together with the error.
func (r *Renewing) Current() (*tls.Config, error) {
	fingerprint := Fingerprint(r.fsys, r.settings) // before the files are read: what changes meanwhile is seen later
	if r.config != nil && fingerprint == r.fingerprint {
		return r.config, nil
	}
	config, err := r.load()
	if err == nil {
		r.config, r.fingerprint = config, fingerprint
	}
	return r.config, err
}
