// Concurrency bugs that never show while each goroutine runs until it blocks. The arguments are a bug's name, and `buggy` or `correct`.
package main

import (
	"fmt"
	"net"
	"os"
	"os/signal"
	"runtime"
	"sync"
	"syscall"
	"time"
)

var (
	isBuggy = os.Args[2] == "buggy"
	socket  net.PacketConn
)

// onPacket handles the datagrams of the other members.
func onPacket(handle func()) {
	for buffer := make([]byte, 1); ; handle() {
		socket.ReadFrom(buffer)
	}
}

func every(ms time.Duration, work func()) {
	for range time.Tick(ms * time.Millisecond) {
		work()
	}
}

func nest(outer, inner sync.Locker) {
	outer.Lock()
	defer outer.Unlock()
	inner.Lock()
	defer inner.Unlock()
}

func lockOrder() {
	var a, b, gate sync.Mutex
	both := func(outer, inner *sync.Mutex) {
		if !isBuggy {
			gate.Lock()
			defer gate.Unlock()
		}
		nest(outer, inner)
	}
	go onPacket(func() { both(&a, &b) })
	every(700, func() { both(&b, &a) })
}

func recursiveReadLock() {
	var state sync.RWMutex
	other := state.RLocker()
	if isBuggy {
		other = &state
	}
	go onPacket(func() { nest(other, new(sync.Mutex)) })
	every(700, func() { nest(state.RLocker(), state.RLocker()) })
}

func useBeforeInit() {
	var counts map[string]int
	ready := make(chan struct{})
	go onPacket(func() {
		if !isBuggy {
			<-ready
		}
		counts["packets"]++
	})
	counts = map[string]int{}
	close(ready)
	select {}
}

func sendOnClosed() {
	var lock sync.Mutex
	events, isClosed := make(chan int, 1<<12), false
	go onPacket(func() {
		lock.Lock()
		isOpen := !isClosed
		if isBuggy {
			lock.Unlock()
		} else {
			defer lock.Unlock()
		}
		if isOpen {
			events <- 1
		}
	})
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	<-signals
	lock.Lock()
	isClosed = true
	close(events)
	lock.Unlock()
	time.Sleep(50 * time.Millisecond)
}

func checkThenAct() {
	var lock sync.Mutex
	var queue []int
	go onPacket(func() {
		lock.Lock()
		defer lock.Unlock()
		queue = make([]int, 1-len(queue))
	})
	every(700, func() {
		lock.Lock()
		defer lock.Unlock()
		if len(queue) == 0 {
			return
		}
		if isBuggy {
			lock.Unlock()
			lock.Lock()
		}
		fmt.Println(queue[0])
	})
}

// handOver is correct: it waits for a lock that it took itself, and that another goroutine releases.
func handOver() {
	var lock sync.Mutex
	for {
		lock.Lock()
		time.AfterFunc(time.Second, lock.Unlock)
		runtime.GC()
	}
}

func main() {
	socket, _ = net.ListenPacket("udp", ":7000")
	go every(130, func() {
		for host := range byte(3) {
			if os.Getenv("HOSTNAME") != fmt.Sprint("n", host+1) {
				socket.WriteTo([]byte{0}, &net.UDPAddr{IP: net.IPv4(10, 0, 0, host+1), Port: 7000})
			}
		}
	})
	map[string]func(){
		"lock-order":          lockOrder,
		"recursive-read-lock": recursiveReadLock,
		"use-before-init":     useBeforeInit,
		"send-on-closed":      sendOnClosed,
		"check-then-act":      checkThenAct,
		"hand-over":           handOver,
	}[os.Args[1]]()
}
