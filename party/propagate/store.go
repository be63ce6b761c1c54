package propagate

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"riskprop/crypto/modular"
	"riskprop/party/internal/job"
	"riskprop/party/internal/parallel"
)

// store holds the ciphertexts of a step once, in the form in which their sums are computed.
type store interface {
	// put checks that encoded ciphertexts are below the modulus, and copies them to a position.
	put(at int, data []byte) error
	// check checks that the ciphertexts from ≤ i < to are units. Errors count from the first.
	check(from, to int) error
	// sums is [modular.Vector.MultiExp].
	sums(modular.Sums) *modular.Vector
}

func (s *setup) newStore(count int) store {
	if s.Workers != nil {
		return encodedStore{s, make([]byte, count*s.width())}
	}
	return decodedStore{s, s.Key.Ring().Buffer(count)}
}

// decodedStore is that of a party that computes the sums itself.
type decodedStore struct {
	*setup
	buffer *modular.Buffer
}

func (s decodedStore) put(at int, data []byte) error {
	v, err := s.decode(data)
	if err == nil {
		s.buffer.Put(at, v)
	}
	return err
}

func (s decodedStore) check(from, to int) error {
	return s.Key.Check(s.buffer.Vector().Slice(from, to))
}

func (s decodedStore) sums(sums modular.Sums) *modular.Vector {
	return s.buffer.Vector().MultiExp(sums)
}

// encodedStore is that of a party with workers, to whose jobs it only has to copy the operands.
type encodedStore struct {
	*setup
	data []byte
}

func (s encodedStore) put(at int, data []byte) error {
	modulus := s.Key.Ring().Modulus().Bytes()
	for i := range len(data) / s.width() {
		if bytes.Compare(data[i*s.width():][:s.width()], modulus) >= 0 {
			return &modular.ElementError{Index: i, Err: modular.ErrRange}
		}
	}
	copy(s.data[at*s.width():], data)
	return nil
}

func (s encodedStore) check(from, to int) error {
	data := s.data[from*s.width() : to*s.width()]
	return cmp.Or(parallel.Map(to-from, 1024, func(first, end int) error {
		_, err := s.ciphertexts(data[first*s.width() : end*s.width()])
		if element, ok := errors.AsType[*modular.ElementError](err); ok {
			element.Index += first
			return fmt.Errorf("check ciphertexts: %w", element)
		}
		return err
	})...)
}

func (s encodedStore) sums(sums modular.Sums) *modular.Vector {
	return job.Sums(s.Workers, s.Key, s.data, sums)
}
