package lists

import (
	"valkey/store"
	"valkey/store/packed"
)

// The RDB type bytes of lists: single elements, one ziplist, ziplist nodes, and nodes that each begin with a container
// code (one plain element, or a listpack).
const (
	codeElements   = 1
	codeZiplist    = 10
	codeQuicklist  = 14
	codeQuicklist2 = 18

	containerPlain  = 1
	containerPacked = 2
)

var forms = []store.Form{
	{Code: codeElements, Read: readElements},
	{Code: codeZiplist, Read: readZiplist},
	{Code: codeQuicklist, Read: func(r store.PartReader, add func(store.Element) error) error {
		return each(r, func() error { return readZiplist(r, add) })
	}},
	{Code: codeQuicklist2, Write: write, Read: func(r store.PartReader, add func(store.Element) error) error {
		return each(r, func() error { return readNode(r, add) })
	}, Flat: true, Head: writeCount, Part: writeNode},
}

// Forms returns the list forms of all RDB versions.
func (Kind) Forms() []store.Form { return forms }

// Form returns the newest RDB encoding of lists, which Redis 7 reads too.
func (Kind) Form(store.Value, int) store.Form { return forms[len(forms)-1] }

func write(w store.PartWriter, v store.Value) {
	if !isLong(v) {
		run, count := shortOf(v)
		w.Count(1)
		w.Count(containerPacked)
		w.Listpack(run, count)
		return
	}
	writeCount(w, v)
	l := spineOf(v)
	for n, ok := l.First(), true; ok; n, ok = l.Next(n) {
		if l.Plain(n) {
			w.Count(containerPlain)
			w.Text(l.Run(n))
			continue
		}
		w.Count(containerPacked)
		w.Listpack(l.Run(n), l.Count(n))
	}
}

func writeCount(w store.PartWriter, v store.Value) {
	l := spineOf(v)
	w.Count(l.Nodes())
}

func writeNode(w store.PartWriter, e *store.Element) {
	if e.Tag == tagPlain {
		w.Count(containerPlain)
		w.Text(e.Key)
		return
	}
	w.Count(containerPacked)
	w.Listpack(e.Key, int(e.Num))
}

func each(r store.PartReader, read func() error) error {
	n, err := r.Count()
	for ; n > 0 && err == nil; n-- {
		err = read()
	}
	return err
}

func readElements(r store.PartReader, add func(store.Element) error) error {
	return each(r, func() error {
		text, err := r.Text()
		if err != nil {
			return err
		}
		return add(store.Element{Key: text})
	})
}

// readZiplist converts a ziplist to one node. An empty ziplist is skipped.
func readZiplist(r store.PartReader, add func(store.Element) error) error {
	ziplist, err := r.Text()
	if err != nil {
		return err
	}
	var run []byte
	n := 0
	why := packed.WalkZiplist(ziplist, func(e packed.Element) {
		n++
		if e.IsNum {
			run = packed.AppendInt(run, e.Num)
		} else {
			run = packed.Append(run, e.Text)
		}
	})
	if why != "" {
		return r.Corrupt(why)
	}
	return addRun(add, run, n)
}

func addRun(add func(store.Element) error, run []byte, n int) error {
	if n == 0 {
		return nil
	}
	return add(store.Element{Tag: tagRun, Key: run, Num: int64(n)})
}

func readNode(r store.PartReader, add func(store.Element) error) error {
	container, err := r.Count()
	if err != nil {
		return err
	}
	if container != containerPlain && container != containerPacked {
		return r.Corrupt("a node of a list is neither packed nor plain")
	}
	b, err := r.Text()
	switch {
	case err != nil:
		return err
	case container == containerPlain && len(b) == 0:
		return r.Corrupt("a node of a list is an element without a byte")
	case container == containerPlain:
		return add(store.Element{Tag: tagPlain, Key: b, Num: 1})
	}
	n, why := packed.CheckListpack(b)
	if why != "" {
		return r.Corrupt(why)
	}
	return addRun(add, packed.Run(b), n)
}
