package folders

import (
	"fmt"

	"riskprop/bus/disk"
	"riskprop/party/human"
)

// CheckLogSpace returns an error if a NATS server with its store in dir could not hold size bytes.
// setting names the variable or flag that chooses dir. If the free space is unknown, it returns nil.
func CheckLogSpace(dir, setting string, size int64) error {
	need := size + size/3 // the server uses at most 75 % of the free space
	free, err := disk.Free(dir)
	if err != nil || free >= need {
		return nil
	}
	return fmt.Errorf("the log needs up to %s of free space in %s, but only %s is available: "+
		"free some space, or choose a larger disk with %s", human.Size(need), dir, human.Size(free), setting)
}
