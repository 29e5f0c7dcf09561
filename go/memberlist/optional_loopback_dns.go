package main

import (
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/miekg/dns"

	"hearsay.example/hearsay"
)

func init() {
	memberlistActions = append(memberlistActions, hearsay.Action{Name: "loopback-dns", MaxCount: 3, IsLocal: true, Timeout: loopbackTimeout, Run: onLoopback(joinByDNS)})
}

// joinByDNS joins all addresses of a name, which only the server in DNSConfigPath knows.
func joinByDNS(l *loopback) {
	const name = "members.test."
	guest := l.config("guest", silent(), fields{"DNSConfigPath": l.file("resolv.conf")})
	l.connect(guest)
	joiner := l.create(guest)
	header := func(kind uint16) dns.RR_Header { return dns.RR_Header{Name: name, Rrtype: kind, Class: dns.ClassINET} }
	records := []dns.RR{&dns.CNAME{Hdr: header(dns.TypeCNAME), Target: name}}
	for index := range l.Count {
		host := l.start(names[index], silent(), fields{"BindAddr": fmt.Sprint("127.0.0.", 2+index), "BindPort": guest.BindPort})
		ip := host.node.Addr
		records = append(records, pick[dns.RR](l.Random, &dns.A{Hdr: header(dns.TypeA), A: ip}, &dns.AAAA{Hdr: header(dns.TypeAAAA), AAAA: ip.To16()}))
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	succeed("listening", err)
	defer listener.Close()
	go answerOnce(listener, name, records)
	succeed("writing resolv.conf", os.WriteFile(guest.DNSConfigPath, fmt.Appendln(nil, "nameserver", listener.Addr()), 0o600))
	joined, err := joinOrGiveUp(joiner.Memberlist, []string{pick(l.Random, name, strings.TrimSuffix(name, "."))})
	succeed("Join", err)
	expect(joined == l.Count && joiner.NumMembers() == 1+l.Count, "Join contacts each address of a name", joined)
}

func answerOnce(listener net.Listener, name string, records []dns.RR) {
	accepted, err := listener.Accept()
	if err != nil {
		return
	}
	defer accepted.Close()
	conn := dns.Conn{Conn: accepted}
	if query, err := conn.ReadMsg(); err == nil && len(query.Question) == 1 && query.Question[0].Name == name {
		conn.WriteMsg((&dns.Msg{Answer: records}).SetReply(query))
	}
}
