package setup

import (
	"bytes"
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"text/template"

	"riskprop/bus/disk"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/party/config"
	"riskprop/schema"
)

// Connection holds the init command's flags for connecting to the NATS servers. With them, init
// writes a complete configuration. Without them, it writes a draft that the join command completes.
type Connection struct {
	Server        []string `placeholder:"URL" help:"For a run without an invitation: the address of each NATS server."`
	SharedAccount bool     `help:"With --server: all parties use one NATS account, in which each can block or delete the log."`
	CA            string   `name:"ca" placeholder:"FILE" help:"With --server: the servers' CA, which turns on TLS (default: the system's)."`
	AllowNonTLS   bool     `name:"allow-non-tls" help:"With --server: allow nats:// (no TLS) to a remote server on a private network."`
	Log           string   `placeholder:"NAME" help:"With --server: the name of the log, the same at all parties (default: RISK)."`
}

// Validate rejects connection flags without --server, and --server with --renew.
func (c *IdentityOptions) Validate() error {
	needsServer := c.SharedAccount || c.CA != "" || c.AllowNonTLS || c.Log != ""
	switch {
	case c.Server == nil && needsServer:
		return errors.New("--shared-account, --ca, --allow-non-tls and --log need --server")
	case c.Server != nil && c.Renew != "":
		return errors.New("--renew writes no configuration: omit --server")
	}
	return nil
}

//go:embed config.yaml.tmpl
var configTemplate string

// configText returns the configuration that "riskprop init" writes with the options c.
func (c IdentityOptions) configText() []byte {
	var text bytes.Buffer
	// The error is ignored because the template is fixed and writes to a bytes.Buffer cannot fail.
	_ = template.Must(template.New("").Parse(configTemplate)).Execute(&text, c)
	return text.Bytes()
}

// configFiles returns a new party's configuration file and, with --ca, a copy of the CA
// certificates. It returns no files if the party keeps its existing configuration.
func (c IdentityOptions) configFiles(dir string) (files []disk.File, err error) {
	if c.Server == nil && (c.Renew != "" || checkAbsent(dir, configFile) != nil) {
		return nil, nil
	}
	if c.Server != nil {
		c.Server, err = flags.ServerAddresses(c.Server, config.Environment{TLS: c.CA != ""}, c.AllowNonTLS)
		if err != nil {
			return nil, err
		}
	}
	if c.CA != "" {
		certificates, err := flags.ReadCertificates(c.CA)
		if err != nil {
			return nil, err
		}
		files = append(files, disk.File{Path: "servers-ca.pem", Data: certificates, Mode: disk.Public})
	}
	c.Log = cmp.Or(c.Log, config.DefaultLog)
	if schema.ValidateSession(c.Log) != nil || (jet.LogConfig{Name: c.Log}).Validate() != nil {
		return nil, fmt.Errorf("invalid --log %.40q: use a name such as PILOT", c.Log)
	}
	text := c.configText()
	if _, err := config.ParseParty("the new configuration", text); err != nil {
		return nil, err
	}
	files = append(files, disk.File{Path: configFile, Data: text, Mode: disk.Public})
	return files, checkAbsent(dir, configFile)
}
