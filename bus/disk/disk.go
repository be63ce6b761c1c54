// Package disk writes files atomically and durably, and hides what operating systems do differently
// with files.
package disk
