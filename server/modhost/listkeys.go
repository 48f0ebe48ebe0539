//go:build cgo

package modhost

import (
	"syscall"

	"valkey/store"
	"valkey/store/lists"
	"valkey/store/packed"
)

// listHead is the API's number for the head of a list. Any other number means the tail.
const listHead = 0

// editList applies change to the key's list. gained is the element that the change adds, or nil if it adds none.
func (k *Key) editList(gained *String, change func(*store.Edit)) {
	w := k.write()
	ed := w.Edit(lists.Kind{})
	if gained != nil {
		lists.Grow(ed, len(gained.bytes()), 1)
	}
	change(ed)
	w.Noted(0)
}

// listPlace converts index, which counts from the tail if it is negative, to a position in the list en. It returns EDOM
// if the index is out of range.
func listPlace(en store.Entry, index int64) (int, error) {
	n := int64(en.Elements())
	if index < -n || index >= n {
		return 0, syscall.EDOM
	}
	return int((index + n) % n), nil
}

func (k *Key) placeToChange(index int64) (int, error) {
	en, err := k.toChange(store.List)
	if err != nil {
		return 0, err
	}
	return listPlace(en, index)
}

func apiListPush(k *Key, end int, element *String) error {
	if element == nil {
		return syscall.EINVAL
	}
	if _, err := k.toFill(store.List); err != nil {
		return err
	}
	k.editList(element, func(ed *store.Edit) { lists.PushAll(ed, [][]byte{element.bytes()}, end != listHead) })
	return nil
}

func apiListPop(k *Key, end int) (popped *String, err error) {
	if _, err := k.toChange(store.List); err != nil {
		return nil, err
	}
	k.editList(nil, func(ed *store.Edit) {
		lists.Pop(ed, end != listHead, func(e packed.Element) { popped = newElement(k.ctx, e) })
	})
	return popped, nil
}

func apiListGet(k *Key, index int64) (*String, error) {
	en, err := k.toRead(store.List)
	if err != nil {
		return nil, err
	}
	if k.mode&keyRead == 0 {
		return nil, syscall.EBADF
	}
	at, err := listPlace(en, index)
	if err != nil {
		return nil, err
	}
	l := lists.Of(en.Value())
	return newElement(k.ctx, l.Get(at)), nil
}

func apiListSet(k *Key, index int64, element *String) error {
	if element == nil {
		return syscall.EINVAL
	}
	at, err := k.placeToChange(index)
	if err == nil {
		k.editList(element, func(ed *store.Edit) { lists.Set(ed, at, element.bytes()) })
	}
	return err
}

// apiListInsert inserts element so that it ends up at index.
func apiListInsert(k *Key, index int64, element *String) error {
	length := int64(0)
	if en, err := k.toRead(store.List); err == nil {
		length = int64(en.Elements())
	}
	switch {
	case element == nil:
		return syscall.EINVAL
	case index == length, index == -1:
		return apiListPush(k, listHead+1, element)
	case index == 0, index == -length-1:
		return apiListPush(k, listHead, element)
	}
	at, err := k.placeToChange(index)
	if err == nil {
		k.editList(element, func(ed *store.Edit) { lists.Insert(ed, at, index < 0, element.bytes()) })
	}
	return err
}

func apiListDelete(k *Key, index int64) error {
	at, err := k.placeToChange(index)
	if err == nil {
		k.editList(nil, func(ed *store.Edit) {
			lists.Delete(ed, at, 1)
			lists.Shrink(ed)
		})
	}
	return err
}
