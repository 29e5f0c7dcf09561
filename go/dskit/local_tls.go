package main

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"slices"
	"time"

	"hearsay.example/hearsay"
)

// enableTLS gives the stores one self-signed certificate, which is valid at any time that a clock may show.
func enableTLS(call hearsay.Call, configs []*config) error {
	const path, name = "local.pem", "local"
	public, private, err := ed25519.GenerateKey(call.Random)
	hearsay.Check(err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{name}, NotAfter: time.Now().AddDate(1000, 0, 0)}
	certificate := hearsay.Must(x509.CreateCertificate(call.Random, template, template, public, private))
	for _, c := range configs {
		c.set("memberlist.tls-enabled", true)
		c.set("memberlist.tls-server-name", name)
		c.set("memberlist.tls-insecure-skip-verify", oneOf(call, false, true))
		c.set("memberlist.tls-min-version", oneOf(call, "", "VersionTLS13"))
		for _, kind := range []string{"cert", "key", "ca"} {
			c.set("memberlist.tls-"+kind+"-path", path)
		}
	}
	return os.WriteFile(path, slices.Concat(
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: hearsay.Must(x509.MarshalPKCS8PrivateKey(private))}),
	), 0o600)
}
