package serverconf

import (
	"strings"

	"riskprop/bus/jet"
)

// Grants are the subjects in the account [Owner] that a member or the auditor may use. They hold
// for all logs of the consortium, whatever their names.
type Grants struct {
	Services []string // where to send requests and records
	Streams  []string // where to listen
}

// Prefixes of the granted subjects. heads and parts are followed by recipient, sender and part.
const (
	get   = jet.DefaultAPIPrefix + ".DIRECT.GET.*."
	heads = jet.HeadsPrefix + "*.risk.*.*.*."
	parts = jet.PartsPrefix + "*.risk.*.*.*."
)

// grants returns what a party may do. With the first services it reads what is for all, and its own
// consumer; with the others a member writes in its own name, and reads the records that it sent or
// received.
func (c Config) grants(u User) Grants {
	if u == c.viewer() && c.Viewer != "" {
		return viewerGrants()
	}
	g := Grants{
		Services: []string{
			jet.DefaultAPIPrefix + ".CONSUMER.RESET.*." + u.Name,
			"$JS.FC.*." + u.Name + ".*",
			"$JS.FC.*.*.*." + u.Name + ".*", // with the server's feature flag js_ack_fc_v2
			get + heads + "all.*.head",
			get + parts + "all.*.*",
		},
		Streams: []string{jet.Deliveries("*", u.Name)},
	}
	if c.Auditor != nil && u == *c.Auditor {
		return g
	}
	g.Services = append(g.Services,
		heads+"all."+u.Name+".head",
		parts+"*."+u.Name+".*",
		get+parts+u.Name+".*.*",
		getSent(u),
	)
	return g
}

func (c Config) viewer() User { return User{Name: "viewer", NKey: c.Viewer} }

func viewerGrants() Grants {
	var g Grants
	for _, call := range []string{
		"STREAM.NAMES", "STREAM.LIST", "STREAM.INFO.*", "CONSUMER.NAMES.*", "CONSUMER.LIST.*", "CONSUMER.INFO.*.*",
	} {
		g.Services = append(g.Services, jet.DefaultAPIPrefix+"."+call)
	}
	return g
}

// getSent returns the service with which a member reads the parts that it sent.
func getSent(u User) string { return get + parts + "*." + u.Name + ".*" }

// imported returns the subject under which u's account imports a service.
//
// The server answers a request once for each matching import, and getSent overlaps the services for
// parts to all and to u. Subjects cannot express "any other recipient", and a list of recipients
// would miss former members. So a subject mapping in the account swaps stream ($1) and recipient
// ($6) in these requests, which then match no other import, and this import swaps them back. The
// swapped subject needs no further permission.
func imported(u User, service string) string {
	subject := numbered(local(service))
	if service == getSent(u) {
		return strings.NewReplacer("$1", "$6", "$6", "$1").Replace(subject)
	}
	return subject
}

// local returns the subject of a service in the party's own account.
func local(service string) string {
	if call, ok := strings.CutPrefix(service, jet.DefaultAPIPrefix); ok {
		return jet.MemberAPIPrefix + call
	}
	return service
}

// publish returns the subjects to which a user with these grants may publish.
func (g Grants) publish() []string {
	var subjects []string
	for _, s := range g.Services {
		subjects = append(subjects, local(s))
	}
	return append(subjects, jet.AskServer)
}

// subscribe returns the subjects to which a user with these grants may subscribe.
func (g Grants) subscribe(u User) []string {
	return append([]string{jet.InboxPrefix(u.Name) + ".>"}, g.Streams...)
}

// operatorMay returns the subjects to which the operator may publish. It can do everything with
// streams and consumers but purge them, and delete single messages.
func operatorMay() []string {
	subjects := []string{jet.DefaultAPIPrefix + ".INFO"}
	for _, call := range []string{
		"STREAM.CREATE.*", "STREAM.UPDATE.*", "STREAM.INFO.*", "STREAM.DELETE.*", "STREAM.NAMES", "STREAM.LIST",
		"STREAM.MSG.GET.*", "DIRECT.GET.>", "STREAM.LEADER.STEPDOWN.*", "STREAM.SNAPSHOT.*", "STREAM.RESTORE.*",
		"CONSUMER.CREATE.>", "CONSUMER.INFO.*.*", "CONSUMER.DELETE.*.*", "CONSUMER.NAMES.*", "CONSUMER.LIST.*",
	} {
		subjects = append(subjects, jet.DefaultAPIPrefix+"."+call)
	}
	return append(subjects, "$JS.SNAPSHOT.ACK.*.*.*.*", "$JS.SNAPSHOT.RESTORE.*.*")
}
