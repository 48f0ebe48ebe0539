package search

import (
	"strconv"

	"valkey/frontend/resp"
)

// pairs writes a flat array of names and values.
type pairs struct {
	w     *resp.Writer
	mark  resp.Mark
	n     int
	isMap bool
}

func beginPairs(w *resp.Writer) *pairs { return &pairs{w: w, mark: w.Later()} }

// beginMap is like beginPairs, but RESP3 clients get a map instead of a flat array.
func beginMap(w *resp.Writer) *pairs { return &pairs{w: w, mark: w.Later(), isMap: true} }

func (p *pairs) end() {
	if p.isMap {
		p.w.EndMap(p.mark, p.n)
	} else {
		p.w.EndArray(p.mark, 2*p.n)
	}
}

// name writes a name, and returns the writer for its value.
func (p *pairs) name(name string) *resp.Writer {
	p.n++
	p.w.Simple(name)
	return p.w
}

func (p *pairs) word(name, value string)   { simple(p.name(name), value) }
func (p *pairs) number(name string, n int) { p.name(name).Int(int64(n)) }
func (p *pairs) digits(name string, n int) { p.name(name).BulkInt(int64(n)) }
func (p *pairs) flag(name string, on bool) { p.word(name, strconv.Itoa(oneIf(on))) }

func (p *pairs) double(name string, n float64) { p.name(name).Double(n) }

func (p *pairs) share(name string, share float64) {
	p.name(name).BulkString(strconv.FormatFloat(share, 'f', 6, 64))
}

func (p *pairs) words(name string, list []string) {
	p.name(name).Array(len(list))
	for _, word := range list {
		simple(p.w, word)
	}
}
