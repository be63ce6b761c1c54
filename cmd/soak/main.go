// Command soak runs a consortium of three banks on three servers, all as processes of this machine,
// and kills them at random for a given time:
//
//	go build ./cmd/riskprop
//	go run ./cmd/soak --riskprop ./riskprop --minutes 30
//
// One session follows the other: a key generation, propagations with its key, then the next key.
// With --alert-share every session is a propagation of version 3.
//
// Meanwhile parties and servers are ended with SIGKILL and started again after a pause: a party
// loses its working directory, and half of the time its results as well; sometimes two servers or
// all are killed at once, or one is frozen for some seconds. As an operator does, riskprop log create
// --watch makes another server lead the log when that stands still. A party that fails with status
// 1 is started again, too. A killed party may be away for longer than the others wait for it in the
// opening.
//
// At the same time, the links of the banks and the routes between the servers are slowed down, cut
// or reset, for up to 30 seconds each. In the end, log check and audit sessions verify the log.
//
// The keys of all parties must be the same, and their scores those that are computed in the clear.
// The soak ends with status 1 at the first difference, and if a session ends without a result or
// makes no progress. The folder with all files and logs is kept then.
//
// The soak is not part of the tests, which kill the processes of such sessions in chosen rounds.
package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/alecthomas/kong"
)

// options are the command line.
type options struct {
	Riskprop     string        `required:"" placeholder:"FILE" help:"The riskprop binary."`
	Minutes      int           `default:"30" help:"Stop starting sessions after this many minutes."`
	KeyBits      int           `default:"512" help:"Key size in bits."`
	Accounts     int           `default:"600" help:"Total accounts across all banks."`
	Propagations int           `default:"4" help:"Propagations per key."`
	AlertShare   float64       `help:"Run version 3 sessions with this alert_share, each with its own key."`
	Grace        time.Duration `default:"1s" help:"How long decryption waits for the remaining members once a majority has responded."`
	Pace         time.Duration `default:"1.5s" help:"Longest pause between two kills. Raise it with --accounts."`
	Links        bool          `default:"true" negatable:"" help:"Slow down and cut network links."`
	Quota        float64       `help:"GB that each bank may write (default: the log's default quota)."`
	Seed         uint64        `help:"Seed for the random kills (default: the current time)."`
	Dir          string        `placeholder:"DIR" help:"New folder for all files (default: a temporary one)."`
}

func main() {
	var o options
	kong.Parse(&o, kong.Name("soak"), kong.Description("Run a consortium and kill its processes at random."))
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := o.run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "soak:", err)
		os.Exit(1)
	}
}

// run runs sessions until the time is over.
func (o options) run(ctx context.Context) error {
	if o.Pace <= 0 || o.Minutes <= 0 {
		return fmt.Errorf("--pace and --minutes must be positive, got %v and %d", o.Pace, o.Minutes)
	}
	if o.Seed == 0 {
		o.Seed = uint64(time.Now().UnixNano())
	}
	var err error
	if o.Dir == "" {
		o.Dir, err = os.MkdirTemp("", "riskprop-soak-*")
	} else {
		err = os.Mkdir(o.Dir, 0o700)
	}
	if err != nil {
		return err
	}
	fmt.Printf("seed %d, files in %s\n", o.Seed, o.Dir)
	s, err := newSoak(ctx, o)
	if err != nil {
		return err
	}
	defer s.Stop()
	chaos := &chaos{soak: s, random: rand.New(rand.NewPCG(o.Seed, 0)), kills: make(map[kill]int)}
	end := time.Now().Add(time.Duration(o.Minutes) * time.Minute)
	sessions := 0
	for keys := 0; err == nil && time.Now().Before(end); keys++ {
		var n int
		n, err = o.useKey(ctx, chaos, keys, end)
		sessions += n
	}
	fmt.Printf("%d sessions had the right result. Parties failed %d times and resumed after a restart; "+
		"%d results were decrypted with some members absent.\n", sessions, s.retries, s.excluded)
	fmt.Print(chaos.summary())
	if err == nil {
		if err = s.checkLog(ctx); err == nil {
			fmt.Println("The log has every session and every signed part.")
		}
	}
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%w (files and logs are in %s)", err, o.Dir)
	}
	s.Stop()
	return os.RemoveAll(o.Dir)
}

// useKey generates a key, and propagates with it until the time is over. It returns the number of
// sessions with the right result.
func (o options) useKey(ctx context.Context, chaos *chaos, number int, end time.Time) (int, error) {
	key := fmt.Sprintf("key-%d", number)
	for i := 0; i <= o.Propagations; i++ {
		id := key
		if i > 0 || o.AlertShare > 0 {
			id = fmt.Sprintf("run-%d-%d", number, i)
			if time.Now().After(end) {
				return i, nil
			}
		}
		start, before := time.Now(), chaos.total()
		if err := chaos.soak.runSession(ctx, id, key, chaos.disturb); err != nil {
			return i, err
		}
		fmt.Printf("%s  %-10s  %5.1f s  %2d faults\n",
			time.Now().Format(time.TimeOnly), id, time.Since(start).Seconds(), chaos.total()-before)
	}
	return o.Propagations + 1, nil
}
