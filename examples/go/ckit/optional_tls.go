package main

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"time"

	"github.com/grafana/ckit"

	"hearsay.example/hearsay"
)

func init() {
	enableTLS = func(call hearsay.Call, config *ckit.Config) *tls.Config {
		config.EnableTLS = true
		public, private, err := ed25519.GenerateKey(call.Random)
		hearsay.Check(err)
		template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"local"}, NotAfter: time.Now().AddDate(1000, 0, 0)}
		certificate, roots := hearsay.Must(x509.CreateCertificate(call.Random, template, template, public, private)), x509.NewCertPool()
		roots.AddCert(hearsay.Must(x509.ParseCertificate(certificate)))
		own := tls.Certificate{Certificate: [][]byte{certificate}, PrivateKey: private}
		return &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: roots, ServerName: "local", NextProtos: []string{"h2"}}
	}
}
