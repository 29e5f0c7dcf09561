// A service for tests: members send each other messages and replicate one value each, over UDP. Its argument names a seeded bug.
package main

import (
	"errors"
	"net"
	"os"
	"strings"
	"time"

	"hearsay.example/hearsay"
)

func main() {
	self, bug := hearsay.Start(nil), os.Args[1]
	socket := hearsay.Must(net.ListenPacket("udp", ":7000"))
	send := func(to, text string) error {
		address, err := net.ResolveUDPAddr("udp", to+":7000")
		if err == nil {
			_, err = socket.WriteTo([]byte(text), address)
		}
		return err
	}
	isCompact := hearsay.Flag("compact")
	hearsay.Option("unused", 1, 2, 3)
	value, replicas, lastHeard := "", map[string]string{}, map[string]time.Time{}

	hearsay.Declare(hearsay.Action{Name: "Send", MaxSize: 1000, Run: func(call hearsay.Call) error {
		payload, to := call.Payload(0), call.Peer
		call.Send(hearsay.Message{Topic: "mail", Payloads: [][]byte{payload}, To: []string{to}, Within: time.Second, AtMostOnce: true})
		switch {
		case call.Size == 1000:
			return hearsay.Rejected("too large")
		case bug == "fails" || time.Since(lastHeard[to]) > time.Second:
			return errors.New("no route")
		case bug == "hangs":
			select {}
		case bug == "drops":
			return nil
		case bug == "truncates" && isCompact:
			payload = payload[:uint8(len(payload))]
		case bug == "misroutes":
			send(self.Name, "mail "+string(payload))
		case bug == "repeats":
			send(to, "mail "+string(payload))
		}
		return send(to, "mail "+string(payload))
	}}, hearsay.Action{Name: "Set", Run: func(call hearsay.Call) error {
		value = string(call.Payload(0))
		call.Write(self.Name, value, 2*time.Second)
		hearsay.Assert(bug != "asserts", "the value is set")
		if bug == "forgets" {
			time.AfterFunc(3*time.Second, func() { value = "" })
		}
		return nil
	}})

	go func() {
		for range time.Tick(500 * time.Millisecond) {
			for _, name := range self.Members {
				send(name, self.Name+" "+value)
			}
		}
	}()
	go hearsay.Watch(500*time.Millisecond, hearsay.Dead, func() map[string]string {
		alive := map[string]string{}
		for name, at := range lastHeard {
			if time.Since(at) < 2*time.Second {
				alive[name] = hearsay.Alive
			}
		}
		return alive
	})
	for buffer := make([]byte, 2000); ; {
		length, _, _ := socket.ReadFrom(buffer)
		key, text, _ := strings.Cut(string(buffer[:length]), " ")
		if key == "mail" {
			hearsay.Receive("mail", []byte(text))
			continue
		}
		lastHeard[key] = time.Now()
		if replicas[key] != text && (bug != "keeps the first" || replicas[key] == "") {
			replicas[key] = text
			hearsay.Hold(key, text)
		}
	}
}
