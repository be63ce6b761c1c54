package trial

import (
	"bytes"
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"text/template"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/engine/cost"
	"riskprop/party/config"
)

const (
	configFile  = "config.yaml"
	sessionName = "trial"
)

//go:embed files.tmpl
var templates string

// plan holds the parties, files and log quota that Setup prepares before it writes anything.
type plan struct {
	parties []string
	files   []disk.File
	data    string // description of the banks' data, for display
	quota   int64

	consortium *config.Consortium
}

// plan validates the flags and data, and prepares all files except config.yaml without writing
// them. ca is the path of the servers' CA file, if any. The caller must wipe the result.
func (t Trial) plan(ca string) (*plan, error) {
	data, err := readData(t.Data, t.Parameters.Rules())
	if err != nil {
		return nil, err
	}
	sessionText, session, err := t.session(data)
	if err != nil {
		return nil, err
	}
	shared := []disk.File{{Path: "session.yaml", Data: sessionText}}
	if ca != "" {
		roots, err := flags.ReadCertificates(ca)
		if err != nil {
			return nil, err
		}
		shared = append(shared, disk.File{Path: "ca.pem", Data: roots})
	}
	p := &plan{parties: append(data.Banks(), auditorName, operatorName), files: data.files, data: data.Name}
	consortium, err := p.addIdentities()
	if err != nil {
		return nil, err
	}
	manifest, err := session.PropagateManifest(consortium, [32]byte{})
	if err != nil {
		return nil, err
	}
	p.consortium = consortium
	p.quota = cost.Quota(manifest, data.Ledgers)
	shared = append(shared, disk.File{Path: "consortium.yaml", Data: consortium.Marshal()})
	for _, name := range p.parties {
		p.add(name, shared...)
	}
	return p, nil
}

// configs returns the parties' configurations, with the connection settings of the operator.
func (t Trial) configs(p *plan, operator *config.Party) (files []disk.File) {
	for _, name := range p.parties {
		isMember := slices.Contains(p.consortium.Roster().Names(), name)
		text := render(configFile, partyFile{Party: operator, Name: name, Member: isMember, HubLimit: t.HubLimit})
		files = append(files, disk.File{Path: filepath.Join(name, configFile), Data: text})
	}
	return files
}

// partyFile holds the template values for config.yaml.
type partyFile struct {
	*config.Party // log name and connection settings
	Name          string
	Member        bool
	HubLimit      uint32
}

// sessionFile holds the template values for session.yaml.
type sessionFile struct {
	config.Parameters
	Name, Covers string
	Periods      int
}

// session returns the contents of session.yaml, both as text and in parsed form.
func (t Trial) session(data *bankData) ([]byte, *config.Session, error) {
	periods := max(1, data.Periods())
	// Validate before rendering, so that errors refer to the command-line flags.
	if _, err := t.Parameters.Propagate(periods); err != nil {
		return nil, nil, err
	}
	text := render("session.yaml", sessionFile{t.Parameters, sessionName, data.month, periods})
	session, err := config.ParseSession("the trial's session", text)
	return text, session, err
}

func render[T partyFile | sessionFile](name string, values T) []byte {
	functions := template.FuncMap{"decimal": func(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }}
	parsed := template.Must(template.New("").Funcs(functions).Parse(templates))
	var text bytes.Buffer
	if err := parsed.ExecuteTemplate(&text, name, values); err != nil {
		panic(err) // the template is embedded, so this is a bug
	}
	return text.Bytes()
}

// add adds files to the plan, under party's folder.
func (p *plan) add(party string, files ...disk.File) {
	for _, f := range files {
		f.Path = filepath.Join(party, f.Path)
		p.files = append(p.files, f)
	}
}

// addIdentities gives each party a fresh identity, and returns their consortium.
func (p *plan) addIdentities() (*config.Consortium, error) {
	var publics []config.Public
	for i, name := range p.parties {
		role := config.Member
		if i >= len(p.parties)-2 {
			role = config.Role(name)
		} else if name == auditorName || name == operatorName {
			return nil, fmt.Errorf("a bank cannot be called %s in a trial: rename its folder", name)
		}
		id, err := config.NewIdentity(name, role, rand.Reader)
		if err != nil {
			return nil, err
		}
		public := id.Public()
		secret, err := config.EncodeIdentity(id, nil)
		id.Wipe()
		if err != nil {
			return nil, err
		}
		p.add(name, disk.File{Path: "identity.yaml", Data: secret},
			disk.File{Path: name + ".pub.yaml", Data: public.Marshal()})
		publics = append(publics, public)
	}
	return config.NewConsortium(publics, 0)
}

// wipe zeroes the in-memory file contents, which include the secret identities.
func (p *plan) wipe() {
	for _, f := range p.files {
		clear(f.Data)
	}
}

// removeFolders removes the parties' folders, and also dir itself if createdDir is set.
func (p *plan) removeFolders(dir string, createdDir bool) error {
	var errs []error
	for _, name := range p.parties {
		errs = append(errs, os.RemoveAll(filepath.Join(dir, name)))
	}
	if createdDir {
		errs = append(errs, os.Remove(dir))
	}
	return errors.Join(errs...)
}
