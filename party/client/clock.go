package client

import (
	"fmt"
	"time"

	"riskprop/party/human"
)

// CompareClocks returns how far the local clock is ahead of the log's, as a duration and as a
// message. logTime was requested between the local times before and after. Any value in that
// interval gives zero skew, so latency is not mistaken for skew.
func CompareClocks(before, logTime, after time.Time) (skew time.Duration, text string) {
	direction := "ahead of"
	switch {
	case logTime.Before(before):
		skew = before.Sub(logTime)
	case logTime.After(after):
		skew = after.Sub(logTime)
		direction = "behind"
	}
	return skew, fmt.Sprintf("this machine's clock is %s %s the log's",
		human.Duration(skew.Abs().Truncate(time.Millisecond).Seconds()), direction)
}
