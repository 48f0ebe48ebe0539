package json

import (
	"bytes"
	"slices"
	"strconv"

	"valkey/store"
	"valkey/store/json"
	"valkey/store/json/path"
)

// In every release, replicas and AOF replay interpret a command as valkey-json does. A command that would have a
// different result there is propagated by its result instead: as JSON.SET and JSON.DEL with plain paths, which have
// only one meaning.

// replay is the state with which a JSON command decides how its write is propagated: as it was sent or, if byResult is
// set, as commands that set its result.
type replay struct {
	pathText []byte
	byResult bool

	replayPath   path.Path
	replayFinder path.Finder
}

// replayFindsTheSame reports whether the path, interpreted as valkey-json does (and so as a replica will), selects the
// same values as c.finder's last search.
func (c *call) replayFindsTheSame(purpose path.Purpose, doc json.Value) bool {
	trails, additions := c.finder.Trails(), c.finder.Additions()
	switch {
	case len(trails)+len(additions) == 0, c.storesOtherwise(purpose):
		return false
	case c.path.IsPlain():
		return true
	}
	c.replayPath.Reset(c.pathText, path.AsValkey)
	_, err := c.replayFinder.FindFor(purpose, &c.replayPath, doc)
	return err == nil && slices.EqualFunc(trails, c.replayFinder.Trails(), sameTrail) &&
		slices.EqualFunc(additions, c.replayFinder.Additions(), sameTrail)
}

func sameTrail(a, b json.Trail) bool {
	return slices.EqualFunc(a, b, func(x, y json.Step) bool { return x.Index == y.Index && bytes.Equal(x.Name, y.Name) })
}

// recordValues propagates, instead of the command, a JSON.SET with the current value of each location that the search
// has found or added.
func (c *call) recordValues(key []byte) {
	c.NoEffect()
	if !c.WantsEffects() {
		return
	}
	trails := slices.Concat(outermost(c.finder.Trails()), c.finder.Additions())
	paths, ok := plainPaths(trails)
	if !ok || slices.ContainsFunc(c.finder.Additions(), mayBeAliased) {
		c.recordDocument(key)
		return
	}
	for i, trail := range trails {
		v, _ := c.document().At(trail)
		c.Effect([]byte("JSON.SET"), key, paths[i], v.AppendJSON(nil))
	}
}

// recordDeletions propagates, instead of the command, a JSON.DEL for each value that the search has found.
func (c *call) recordDeletions(key []byte) {
	c.NoEffect()
	paths, ok := plainPaths(innermostFirst(c.finder.Trails()))
	if !ok || c.isEmptied() { // With RedisJSON's semantics, the last JSON.DEL would delete the emptied key as well.
		c.recordDocument(key)
		return
	}
	for _, text := range paths {
		c.Effect([]byte("JSON.DEL"), key, text)
	}
}

// plainPaths converts trails to path strings. It reports false if a trail is the root, or if the paths together exceed
// path.BytesMax; the caller then propagates the whole document.
func plainPaths(trails []json.Trail) (paths [][]byte, ok bool) {
	total := 0
	for _, trail := range trails {
		text := path.AppendTrail(nil, trail)
		total += len(text)
		if len(trail) == 0 || total > path.BytesMax {
			return nil, false
		}
		paths = append(paths, text)
	}
	return paths, true
}

// recordDocument propagates the whole open document as a JSON.SET of the root, followed by its expiry time.
func (c *call) recordDocument(key []byte) {
	c.Effect([]byte("JSON.SET"), key, root, c.document().AppendJSON(nil))
	c.recordDeadline(key)
}

// recordDeadline propagates the open key's expiry time, if it has one, since a replayed JSON.SET of the root removes
// the TTL.
func (c *call) recordDeadline(key []byte) {
	if at := c.write.Entry().ExpireAt(); at != store.NoExpire {
		c.Effect([]byte("PEXPIREAT"), key, strconv.AppendInt(nil, at, 10))
	}
}
