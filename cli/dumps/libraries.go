package dumps

import (
	"context"
	"errors"
	"regexp"

	"valkey/store/rdb"
)

// libraryName finds the name in the first line of a function library.
var libraryName = regexp.MustCompile(`(?i)^.*\bname=["']?(\w+)`)

// Libraries returns the code of each function library by its name. in is a result of InputsFor.
func (b *Backup) Libraries(ctx context.Context, in *Input) (map[string]string, error) {
	codes := map[string]string{}
	errFoundAll := errors.New("found all libraries")
	err := b.walk(ctx, &Part{Input: in}, func(it *rdb.Item) error {
		if it.Kind == rdb.ItemFunction {
			if match := libraryName.FindSubmatch(it.Text); match != nil {
				codes[string(match[1])] = string(it.Text)
			}
		}
		if uint64(len(codes)) == in.Functions() { // They usually precede all keys.
			return errFoundAll
		}
		return nil
	})
	if errors.Is(err, errFoundAll) {
		err = nil
	}
	return codes, err
}
