package job

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"riskprop/crypto/modular"
)

// Check decodes and verifies answer, a worker's response to the job in data, which the caller must
// have built itself. It recomputes a sample of the items. pick returns an index below n, which the
// worker must not be able to predict.
//
// For a randomizer job, Check also verifies the product of all results, which detects an accidental
// error in any item. That takes one exponentiation, because the items share a base or an exponent.
// Sums and packs jobs have no such shortcut. Their operands are invertible modulo N², so Check
// verifies that all their results are too. The other members would blame this party for sending a
// value that is not.
func (c *Computer) Check(data, answer []byte, pick func(n int) int) (*modular.Vector, error) {
	j, err := c.parse(data)
	if err != nil {
		panic("job: " + err.Error())
	}
	if want := len(j.items) * j.codec.Width(); len(answer) != want {
		return nil, fmt.Errorf("got %d bytes, expected %d", len(answer), want)
	}
	v, err := j.codec.Decode(answer)
	if err != nil {
		return nil, err
	}
	if j.isRandomizerJob() {
		err = j.checkRandomizers(v, pick(v.Len()))
	} else {
		err = j.checkCombined(v, pick)
	}
	if err != nil {
		return nil, err
	}
	return v, nil
}

var errSample = errors.New("the recomputed sample differs")

func (j parsed) checkRandomizers(v *modular.Vector, sample int) error {
	var want *modular.Vector // two expected values: the sampled result, then the product of all results
	if numbers := j.numbers(); j.kind == units {
		want = j.ring.Vector([]*big.Int{numbers[sample], j.ring.Vector(numbers).Product()}).Exp(j.n)
	} else {
		sum := new(big.Int)
		for _, exponent := range numbers {
			sum.Add(sum, exponent)
		}
		want = j.wide().Exp([]*big.Int{numbers[sample], sum})
	}
	switch {
	case want.At(0).Cmp(v.At(sample)) != 0:
		return errSample
	case want.At(1).Cmp(v.Product()) != 0:
		return errors.New("the product of the randomizers is wrong")
	}
	return nil
}

// itemsPerSample sets the sampling rate for sums and packs jobs: Check recomputes one item out of
// every itemsPerSample.
const itemsPerSample = 128

func (j parsed) checkCombined(v *modular.Vector, pick func(n int) int) error {
	var sample []int // one index from each block of items
	for from := 0; from < v.Len(); from += itemsPerSample {
		sample = append(sample, from+pick(min(itemsPerSample, v.Len()-from)))
	}
	want, err := j.subset(sample).combine()
	switch {
	case err != nil:
		panic("job: " + err.Error())
	case !bytes.Equal(want.Append(nil), v.Select(sample).Append(nil)):
		return errSample
	case v.NonUnit() >= 0:
		return errors.New("a result is not a ciphertext")
	}
	return nil
}

// subset returns a job with only the given items and the operands they need. The indexes must be in
// ascending order.
func (j parsed) subset(items []int) parsed {
	part, width := parsed{key: j.key, kind: j.kind, group: j.group, shift: j.shift}, j.codec.Width()
	for _, i := range items {
		item := slices.Clone(j.items[i])
		part.items = append(part.items, item)
		if j.kind == packs {
			part.operands = append(part.operands, item...)
			continue
		}
		for term := range slices.Chunk(item, termSize) {
			operand := j.operands[int(binary.BigEndian.Uint16(term[8:]))*width:][:width]
			binary.BigEndian.PutUint16(term[8:], uint16(len(part.operands)/width))
			part.operands = append(part.operands, operand...)
		}
	}
	return part
}
