package client

import (
	"fmt"
	"time"

	"riskprop/party/human"
)

// CompareClocks returns how far this machine's clock is ahead of the log's, and says so in words.
// The log has told its time between two readings of this machine's, so a slow answer is no skew.
func CompareClocks(before, told, after time.Time) (skew time.Duration, text string) {
	direction := "ahead of"
	switch {
	case told.Before(before):
		skew = before.Sub(told)
	case told.After(after):
		skew = after.Sub(told)
		direction = "behind"
	}
	return skew, fmt.Sprintf("this machine's clock is %s %s the log's",
		human.Duration(skew.Abs().Truncate(time.Millisecond).Seconds()), direction)
}
