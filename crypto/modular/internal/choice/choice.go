// Package choice reads the environment variable that selects the arithmetic backend. It is the only
// package under crypto that reads the environment.
package choice

import "os"

// Variable is the name of the environment variable that selects a backend; see modular.Path.
const Variable = "RISKPROP_MODULAR"

// Value returns the value of the variable, or an empty string if it is not set.
func Value() string { return os.Getenv(Variable) }
