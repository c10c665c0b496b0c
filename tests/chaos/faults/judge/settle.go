package main

import (
	"math"
	"slices"
)

// settle infers the outcome of each unknown write from the rest of the history. This changes no verdict, and saves
// Porcupine from trying all 2^n combinations of n such writes.
//
//   - Its value was seen: it took effect, at any time after its call. Values are unique, so it was this write.
//   - Its value was never seen: if it took effect, it was overwritten unread. Every operation that reads records what it
//     found, so no read came in between, and the history is equivalent without the write.
func settle(operations []*operation) []*operation {
	unknown := map[string]*operation{}
	for _, op := range operations {
		if op.maybe {
			unknown[*op.Value] = op
		}
	}
	// A cas that turns out to have swapped has itself seen a value, so repeat until nothing changes.
	for changed := true; changed; {
		changed = false
		for _, op := range operations {
			if value := op.saw(); value != nil && unknown[*value] != nil {
				unknown[*value].happened()
				delete(unknown, *value)
				changed = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(operations), func(op *operation) bool { return op.Return == nil })
}

// saw returns the value that this operation proves the key held.
func (op *operation) saw() *string {
	switch {
	case op.Return == nil || op.Op == "put":
		return nil
	case op.Op == "get" || op.failed():
		return op.Found
	default:
		return op.Expect
	}
}

func (op *operation) happened() {
	forever, swapped := int64(math.MaxInt64), true
	op.Return, op.Swapped = &forever, &swapped
}
