package jet

import (
	"fmt"
	"strings"

	"riskprop/bus"
)

// Subjects matches every record subject that a log accepts. A subject has seven tokens: the first
// is "risk", the fifth is the recipient, and the sixth is the member that wrote the record.
const Subjects = "risk.*.*.*.*.*.*"

// A record is stored under a NATS subject made of one of these prefixes, the log name and the
// record's own subject.
const (
	HeadsPrefix = "heads."
	PartsPrefix = "parts."
)

// Maximum message sizes in bytes, including headers.
const (
	// MaxHeadMessage is the limit for a head. It is below the server's 64 KiB header limit, so the
	// headers added when a head is copied to the common stream always fit, whatever headers the
	// member has sent.
	MaxHeadMessage = 60_000
	MaxPartMessage = bus.MaxRecord + 4<<10
)

// HeadsStream returns the name of the stream that holds a member's heads.
func HeadsStream(log, member string) string { return log + "-HEADS-" + member }

// CopyStream returns the name of a stream that holds a copy of member's heads; see [Retake]. The
// mark argument is a suffix that is unique to each copy.
func CopyStream(log, member, mark string) string { return log + "-COPY-" + member + "-" + mark }

const markLength = 8

// PartsStream returns the name of the stream that holds member's records other than heads.
func PartsStream(log, member string) string { return log + "-PARTS-" + member }

// Deliveries returns the subject on which the common stream's heads are delivered to a reader.
func Deliveries(log, reader string) string { return "READ." + log + "." + reader }

// place locates a record by its stream name, NATS message subject and record subject.
type place struct{ stream, subject, record string }

// placeOf returns the location of the record with the given subject, which must have passed
// bus.CheckSubject. Any error wraps bus.ErrInvalid.
func (l *Log) placeOf(subject string) (place, error) {
	if !bus.Match(Subjects, subject) {
		return place{}, fmt.Errorf("%w: %s does not match %s", bus.ErrInvalid, subject, Subjects)
	}
	log, member := l.cfg.Stream, strings.Split(subject, ".")[5]
	if bus.Match(bus.Heads, subject) {
		return place{HeadsStream(log, member), HeadsPrefix + log + "." + subject, subject}, nil
	}
	return place{PartsStream(log, member), PartsPrefix + log + "." + subject, subject}, nil
}

// directGet returns the subject on which to request the message at p.
func (l *Log) directGet(p place) string {
	return l.api("DIRECT.GET." + p.stream + "." + p.subject)
}
