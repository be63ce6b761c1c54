package serverconf

import (
	"strings"

	"riskprop/bus/jet"
)

// grants lists the subjects in the [Owner] account that a member, the auditor or the viewer may
// use. The subjects have a wildcard in place of the log name, so they cover all of the consortium's
// logs.
type grants struct {
	Services []string // subjects to which the user may publish requests and records
	Streams  []string // subjects to which the user may subscribe
}

// Prefixes of the granted subjects. The heads and parts prefixes are followed by
// <recipient>.<sender>.<part>.
const (
	get   = jet.DefaultAPIPrefix + ".DIRECT.GET.*."
	heads = jet.HeadsPrefix + "*.risk.*.*.*."
	parts = jet.PartsPrefix + "*.risk.*.*.*."
)

// grants returns the subjects that u may use. Members and the auditor can read broadcast records
// and use their own consumer. A member can also publish under its own name and read the records
// that it sent or received. The viewer can only list and describe streams and consumers.
func (c Config) grants(u User) grants {
	if u == c.viewer() && c.Viewer != "" {
		return viewerGrants()
	}
	g := grants{
		Services: []string{
			jet.DefaultAPIPrefix + ".CONSUMER.RESET.*." + u.Name,
			"$JS.FC.*." + u.Name + ".*",
			"$JS.FC.*.*.*." + u.Name + ".*", // flow control subject when the server enables js_ack_fc_v2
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

func viewerGrants() grants {
	var g grants
	for _, call := range []string{
		"STREAM.NAMES", "STREAM.LIST", "STREAM.INFO.*", "CONSUMER.NAMES.*", "CONSUMER.LIST.*", "CONSUMER.INFO.*.*",
	} {
		g.Services = append(g.Services, jet.DefaultAPIPrefix+"."+call)
	}
	return g
}

// getSent returns the service subject that member u uses to read the parts it has sent.
func getSent(u User) string { return get + parts + "*." + u.Name + ".*" }

// importSubject returns the subject under which u's account imports service.
//
// The subject getSent(u) needs special handling. It overlaps the subjects for reading broadcast
// parts and parts addressed to u, and the server would reply once per matching import. The overlap
// cannot be removed: wildcards cannot express "any other recipient", and a list of recipients would
// miss former members.
//
// Instead, a subject mapping in u's account swaps the stream ($1) and recipient ($6) tokens of
// these requests. They then match only the import of getSent(u), which swaps the tokens back. The
// swapped subject needs no extra permission.
func importSubject(u User, service string) string {
	subject := numberWildcards(localSubject(service))
	if service == getSent(u) {
		return strings.NewReplacer("$1", "$6", "$6", "$1").Replace(subject)
	}
	return subject
}

// localSubject returns the subject that a party uses for service within its own account.
func localSubject(service string) string {
	if call, ok := strings.CutPrefix(service, jet.DefaultAPIPrefix); ok {
		return jet.MemberAPIPrefix + call
	}
	return service
}

// publish returns the subjects to which a user with these grants may publish.
func (g grants) publish() []string {
	var subjects []string
	for _, s := range g.Services {
		subjects = append(subjects, localSubject(s))
	}
	return append(subjects, jet.AskServer)
}

// subscribe returns the subjects to which a user with these grants may subscribe.
func (g grants) subscribe(u User) []string {
	return append([]string{jet.InboxPrefix(u.Name) + ".>"}, g.Streams...)
}

// operatorSubjects returns the subjects to which the operator may publish. They allow managing
// streams and consumers, but not purging streams or deleting individual messages.
func operatorSubjects() []string {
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
