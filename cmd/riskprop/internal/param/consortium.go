package param

import "errors"

// Consortium is the path of a consortium's file.
type Consortium string

// UnmarshalText refuses a second file, which would silently replace the first.
func (c *Consortium) UnmarshalText(text []byte) error {
	if *c != "" {
		return errors.New("name one file, and run the command again for each other one")
	}
	*c = Consortium(text)
	return nil
}
