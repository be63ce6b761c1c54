package client

import (
	"fmt"
	"time"

	"riskprop/party/human"
)

// CompareClocks returns how far the local clock is ahead of the log server's clock, as a duration
// and as a message. The arguments before and after are local times taken around the request for
// logTime. If logTime lies between them, the skew is zero, so latency is not mistaken for skew.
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
