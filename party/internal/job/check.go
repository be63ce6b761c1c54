package job

import (
	"errors"
	"fmt"
	"math/big"

	"riskprop/crypto/modular"
)

// Check decodes the answer to one of the caller's own jobs, or says what is wrong with it. It
// recomputes the item that pick chooses among n, which the author of the answer must not know.
//
// Of randomizers it also checks the product, which any accidental error changes: the product of
// the powers is the power of the sum. Sums and packs have no such shortcut. They must be units,
// as their operands are, or the other members would blame the party for them.
func (c *Computer) Check(data, answer []byte, pick func(n int) int) (*modular.Vector, error) {
	j, err := c.parse(data)
	if err != nil {
		panic("job: " + err.Error())
	}
	if want := len(j.items) * j.ring.Width(); len(answer) != want {
		return nil, fmt.Errorf("it has %d bytes, and %d are due", len(answer), want)
	}
	v, err := j.ring.Decode(answer)
	if err != nil {
		return nil, err
	}
	sample := pick(len(j.items))
	var want *modular.Vector // the sample, and for randomizers their product
	switch j.kind {
	case powers:
		exponents, sum := j.numbers(), new(big.Int)
		for _, exponent := range exponents {
			sum.Add(sum, exponent)
		}
		want = j.wide().Exp([]*big.Int{exponents[sample], sum})
	case units:
		numbers := j.numbers()
		want = j.ring.Vector([]*big.Int{numbers[sample], j.ring.Vector(numbers).Product()}).Exp(j.n)
	default:
		if want, err = j.combine(j.items[sample : sample+1]); err != nil {
			panic("job: " + err.Error())
		}
	}
	switch {
	case want.At(0).Cmp(v.At(sample)) != 0:
		return nil, errors.New("the recomputed sample differs")
	case !j.randomizers() && v.NonUnit() >= 0:
		return nil, errors.New("a result is not a ciphertext")
	case j.randomizers() && want.At(1).Cmp(v.Product()) != 0:
		return nil, errors.New("the product of the randomizers is wrong")
	}
	return v, nil
}
