package certs

import (
	"crypto/tls"

	"valkey/internal/vfs"
)

// Renewing is a TLS configuration that is reloaded when its files change. It belongs to one goroutine.
type Renewing struct {
	fsys     vfs.FS
	settings Settings
	// fingerprint is the Fingerprint of the files from which config was loaded.
	fingerprint string
	config      *tls.Config
	load        func() (*tls.Config, error)
}

// NewRenewing loads a configuration for outgoing connections, as Client does, and returns it as a Renewing.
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

// Current returns the configuration, reloading the files if they have changed. While they are unusable, as when a new
// certificate has been written but not yet its key, it returns the last good configuration together with the error.
func (r *Renewing) Current() (*tls.Config, error) {
	// The fingerprint is taken first, so that the next call notices a change made during the load.
	fingerprint := Fingerprint(r.fsys, r.settings)
	if r.config != nil && fingerprint == r.fingerprint {
		return r.config, nil
	}
	config, err := r.load()
	if err == nil {
		r.config, r.fingerprint = config, fingerprint
	}
	return r.config, err
}
