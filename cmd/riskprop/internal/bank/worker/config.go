package worker

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"text/template"
	"time"

	"github.com/nats-io/nkeys"

	"riskprop/bus/certificate"
	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/human"
)

//go:embed workers.conf.tmpl
var serverTemplate string

// ConfigOptions holds the flags of the worker-config command.
type ConfigOptions struct {
	Out  flags.Folder `required:"" placeholder:"DIR" help:"Output folder; created if missing."`
	Host string       `default:"127.0.0.1" placeholder:"HOST" help:"Host name or IP address at which the party and the workers reach the server (default: ${default})."`
	Port uint16       `default:"4333" help:"Port of the server."`
	Home string       `placeholder:"DIR" help:"Folder of the .pem files on the server (default: --out)."`
	ui.Format
}

// Run writes the configuration, certificates and credentials for the NATS server that connects a
// party to its workers. It creates either all of the files or none.
func (o ConfigOptions) Run(u *ui.UI) error {
	address := net.JoinHostPort(o.Host, strconv.Itoa(int(o.Port)))
	workers := config.Workers{Servers: []string{"tls://" + address}, Credentials: "worker.nk"}
	if workers.Validate() != nil || o.Port == 0 {
		return fmt.Errorf("invalid address %q: --host must be a host name or IP address, "+
			"and --port between 1 and 65535", address)
	}
	files, err := o.files(address)
	if err != nil {
		return err
	}
	if err := disk.CreateAll(string(o.Out), files); err != nil {
		return err
	}
	out, err := filepath.Abs(string(o.Out))
	if err != nil {
		return err
	}
	path := func(name string) string { return filepath.Join(out, name) }
	u.Say("Start the server, which needs workers.conf and the three .pem files, on %s:", o.Host)
	u.Say("  riskprop server --config %s", human.ShellWord(filepath.Join(cmp.Or(o.Home, out), "workers.conf")))
	u.Say("Start a worker on each machine, with ca.pem and worker.nk:")
	u.Say("  riskprop worker --server tls://%s --ca %s --credentials %s",
		address, human.ShellWord(path("ca.pem")), human.ShellWord(path("worker.nk")))
	u.Say("Add to the party's configuration:")
	u.Say("  workers:\n    servers: [%q]\n    ca: %s\n    credentials: %s",
		"tls://"+address, path("ca.pem"), path("party.nk"))
	u.Say("The certificate expires in a year. Keep workers.conf, server-key.pem, worker.nk and party.nk secret.")
	var paths []string
	for _, f := range files {
		paths = append(paths, filepath.Join(string(o.Out), f.Path))
	}
	return u.Report(map[string][]string{"files": paths, "servers": {"tls://" + address}})
}

func (o ConfigOptions) files(address string) ([]disk.File, error) {
	home := cmp.Or(o.Home, string(o.Out))
	ca, pairs, err := certificate.Development([]string{o.Host}, time.Now())
	if err != nil {
		return nil, err
	}
	party, partySeed, err := newUser()
	if err != nil {
		return nil, err
	}
	worker, workerSeed, err := newUser()
	if err != nil {
		return nil, err
	}
	listen := net.JoinHostPort("0.0.0.0", strconv.Itoa(int(o.Port)))
	if net.ParseIP(o.Host).IsLoopback() || o.Host == "localhost" {
		listen = address
	}
	var conf bytes.Buffer
	err = template.Must(template.New("").Parse(serverTemplate)).Execute(&conf, map[string]string{
		"Listen": listen, "Address": address, "Party": party, "Worker": worker,
		"Cert": flags.ServerPath(home, "server.pem"), "Key": flags.ServerPath(home, "server-key.pem"),
		"CA": flags.ServerPath(home, "ca.pem")})
	return []disk.File{
		{Path: "workers.conf", Data: conf.Bytes(), Mode: disk.Secret},
		{Path: "server.pem", Data: pairs[0].Cert, Mode: disk.Public},
		{Path: "server-key.pem", Data: pairs[0].Key, Mode: disk.Secret},
		{Path: "ca.pem", Data: ca, Mode: disk.Public},
		{Path: "party.nk", Data: partySeed, Mode: disk.Secret},
		{Path: "worker.nk", Data: workerSeed, Mode: disk.Secret},
	}, err
}

// newUser creates a NATS user key, and returns the public key and the contents of its seed file.
func newUser() (public string, file []byte, err error) {
	key, err := nkeys.CreateUser()
	if err != nil {
		return "", nil, err
	}
	if public, err = key.PublicKey(); err != nil {
		return "", nil, err
	}
	seed, err := key.Seed()
	return public, append(bytes.Clone(seed), '\n'), err
}
