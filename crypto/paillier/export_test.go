package paillier

// ShareBits returns the key's bound on the bit length of a key share.
func (k *Key) ShareBits() int { return k.shareBits }
