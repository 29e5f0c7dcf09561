package main

import (
	"io"
	"net"
	"os"
	"time"
)

// repeatCalls makes each call that a fault can fail, five times a second. The peer does the same.
func repeatCalls(peer, reaction string) {
	repeat := func(pause time.Duration, call func() error) {
		for {
			err := call()
			if err == nil {
				time.Sleep(pause)
				continue
			}
			switch reaction {
			case "backs-off":
				report("error", err)
				time.Sleep(200 * time.Millisecond)
			case "exits":
				os.Exit(1)
			case "panics":
				panic(err)
			}
		}
	}
	listener, packets := must(net.Listen("tcp", ":7000")), must(net.ListenPacket("udp", ":7000"))
	go repeat(0, func() error {
		conn, err := listener.Accept()
		if err == nil {
			go func() { io.Copy(conn, conn); conn.Close() }()
		}
		return err
	})
	address := must(net.ResolveUDPAddr("udp", awaitPeer(peer)))
	for _, call := range []func() error{
		func() error { return errorOf(packets.WriteTo([]byte{0}, address)) },
		func() error { return exchange(address.String()) },
		func() error { return replaceFile("state", true) },
	} {
		go repeat(200*time.Millisecond, call)
	}
}

func exchange(peer string) error {
	conn, err := net.Dial("tcp", peer)
	if err != nil {
		return err
	}
	defer conn.Close()
	bytes := make([]byte, 100)
	if _, err := conn.Write(bytes); err != nil {
		return err
	}
	return errorOf(io.ReadFull(conn, bytes))
}

func replaceFile(path string, syncs bool) error {
	file, err := os.Create("new")
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err = file.Write(make([]byte, 5000)); err == nil && syncs {
		err = file.Sync()
	}
	if err != nil {
		return err
	}
	return os.Rename("new", path)
}

func checkDurability() {
	if os.Mkdir("started", 0o700) != nil {
		for _, name := range []string{"synced", "unsynced-data", "unsynced-name"} {
			bytes, err := os.ReadFile(name)
			report(name, err == nil, len(bytes) == 5000)
		}
		return
	}
	replaceFile("synced", true)
	replaceFile("unsynced-data", false)
	must(os.Open(".")).Sync()
	replaceFile("unsynced-name", true)
}
