package logadmin_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
)

// If the server has too little storage for the default quota, each "log create" fails and reports
// the sizes involved, and a smaller quota then succeeds. "log restore" reports the sizes too.
func TestServerTooSmall(t *testing.T) {
	t.Parallel()
	const conf = "servers/nats-1.conf"
	f := newConsortium(t, 1)
	read := func(name string) string {
		text, err := os.ReadFile(f.path(name))
		f.must(err)
		return string(text)
	}
	serve := func(limit string) (stop func()) {
		f.write(conf, regexp.MustCompile(`max_file_store: \d+`).ReplaceAllString(read(conf), "max_file_store: "+limit))
		return clitest.Serve(t, f.path(conf))
	}
	refused := func(got clitest.Outcome, sizes ...string) {
		t.Helper()
		for _, size := range sizes {
			if got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, size) {
				t.Errorf("want a failure with %s, got %+v", size, got)
			}
		}
	}
	stop := serve("3000000000")
	refused(f.run("log", "create", "--config=operator.yaml"), "3202 MB", "4270 MB")
	address := regexp.MustCompile(`http: "(.*)"`).FindStringSubmatch(read(conf))[1]
	f.write("operator.yaml", read("operator.yaml")+"monitor: [http://"+address+"]\n")
	refused(f.run("log", "create", "--config=operator.yaml"), "3202 MB", "3000 MB")
	f.mustRun("log", "create", "--config=operator.yaml", "--quota=0.25")
	f.mustRun("log", "backup", "--config=operator.yaml", "--out=backups")

	stop()
	f.must(os.RemoveAll(f.path("servers/store-1")))
	stop = serve("500000000")
	refused(f.run("log", "restore", "--config=operator.yaml", "--from=backups"), "952 MB", "500 MB")
	stop()
	serve("952000000")
	f.mustRun("log", "restore", "--config=operator.yaml", "--from=backups")
}
