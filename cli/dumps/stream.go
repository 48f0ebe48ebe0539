package dumps

import (
	"cmp"
	"io"
)

// Stream is like [Workspace.Save], but writes to out without a temporary file. The dump's last bytes are written
// only after the check, so that output which fails it can never be restored.
func Stream(out io.Writer, write func(io.Writer) error, vet func(*Dump) error) (err error) {
	var d *Dump
	received, sent := io.Pipe()
	checked := make(chan error, 1)
	go func() { // The goroutine ends with the pipe, and Stream waits for it.
		var err error
		if d, err = inspect("the dump", received); err == nil {
			_, err = io.Copy(io.Discard, received)
		}
		received.CloseWithError(err)
		checked <- err
	}()
	body := &withheld{to: out}
	err = write(io.MultiWriter(sent, body))
	sent.CloseWithError(err)
	if err := cmp.Or(err, <-checked); err != nil {
		return err
	}
	if err := vet(d); err != nil {
		return err
	}
	_, err = out.Write(body.end)
	return err
}

// withheld is a writer that forwards a dump except for the last 9 bytes, its EOF marker and checksum, which it keeps in
// end.
type withheld struct {
	to  io.Writer
	end []byte
}

func (w *withheld) Write(b []byte) (int, error) {
	const endBytes = 9
	w.end = append(w.end, b...)
	n, err := w.to.Write(w.end[:max(len(w.end)-endBytes, 0)])
	w.end = append(w.end[:0], w.end[n:]...)
	return len(b), err
}
