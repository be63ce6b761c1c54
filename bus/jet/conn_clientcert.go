package jet

import (
	"cmp"
	"crypto/tls"
	"errors"
	"net"
)

// certificateOffer is the response to a server's request for a client certificate.
type certificateOffer struct {
	certificate *tls.Certificate // the certificate that was sent, or nil
	err         error            // error from loading the configured certificate
}

// clientCertificate implements tls.Config.GetClientCertificate.
func (d *dialer) clientCertificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	var offer certificateOffer
	if d.credentials.Certificate != nil {
		offer.certificate, offer.err = d.credentials.Certificate()
	}
	d.offer.Store(&offer)
	return cmp.Or(offer.certificate, new(tls.Certificate)), offer.err
}

// certificateError explains err if the latest connection attempt failed because of the client
// certificate. Otherwise it returns nil. Under TLS 1.3, the client learns of a rejected certificate
// only after its handshake has completed.
func (d *dialer) certificateError(err error) error {
	offer := d.offer.Load()
	op, isOp := errors.AsType[*net.OpError](err)
	alert := isOp && op.Op == "remote error"
	switch {
	case offer == nil:
		return nil
	case offer.err != nil:
		return offer.err
	case alert && offer.certificate == nil:
		return problem("not admitted: the server requires a client certificate",
			"set NATS_CERT and NATS_KEY, or cert_file and key_file in the configuration", ErrNotAdmitted, err)
	case alert:
		return problem("not admitted: the server refuses the client certificate ("+op.Err.Error()+")",
			askAdmin+"issue one for client authentication", ErrNotAdmitted, err)
	case offer.certificate != nil && d.credentials.SharedAccount && d.credentials.Source == "" && isLoginRefused(err):
		return problem("not admitted: the server does not accept the client certificate as a login",
			"set a login such as NATS_CREDS, or "+askAdmin+"map the certificate to a user", ErrNotAdmitted, err)
	}
	return nil
}
