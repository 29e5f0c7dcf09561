// A heartbeat service without glue. For each heartbeat that a peer misses it runs the handler that its first argument names.
package main

import (
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const interval = 100 * time.Millisecond

var (
	first, second sync.Mutex
	once          sync.Once
	kept          []any
	rumors        atomic.Int32
)

var handlers = map[string]func(){
	"nothing": func() {},
	// Seeded bugs.
	"regossip":   func() { rumors.Store(4) },
	"goroutines": leakGoroutine,
	"sockets":    func() { conn, _ := net.Dial("udp", "127.0.0.1:7000"); kept = append(kept, conn) },
	"files":      func() { file, _ := os.Open("/etc/hosts"); kept = append(kept, file) },
	"heap":       func() { leakHeap(128 << 10) },
	"small-heap": func() { leakHeap(2 << 10) },
	"deadlock":   func() { go lockBoth(&first, &second); go lockBoth(&second, &first) },
	// Correct code that resembles them.
	"pool": func() {
		once.Do(func() {
			for range 100 {
				leakGoroutine()
			}
		})
	},
	"retention":  func() { go retain(time.Minute) },
	"turnover":   func() { once.Do(func() { go attemptForever() }) },
	"contention": func() { go lockForever() },
}

func leakGoroutine() { go func() { <-make(chan bool) }() }

func leakHeap(bytes int) { kept = append(kept, make([]byte, bytes)) }

func lockBoth(outer, inner *sync.Mutex) {
	outer.Lock()
	defer outer.Unlock()
	time.Sleep(interval / 4)
	inner.Lock()
	inner.Unlock()
}

var contenders atomic.Int32

// Three goroutines take turns, so two always wait.
func lockForever() {
	if contenders.Add(1) > 3 {
		return
	}
	for {
		lockBoth(&first, &second)
	}
}

// Each attempt ends, but 200 are always in progress.
func attemptForever() {
	for range time.Tick(interval) {
		go func() {
			conn, _ := net.Dial("udp", "127.0.0.1:7000")
			time.Sleep(200 * interval)
			conn.Close()
		}()
	}
}

func retain(duration time.Duration) {
	file, _ := os.Open("/etc/hosts")
	defer file.Close()
	buffer := make([]byte, 256<<10)
	rumors.Store(4)
	time.Sleep(duration)
	rumors.Store(0)
	file.Read(buffer)
}

func main() {
	conn, _ := net.ListenPacket("udp", ":7000")
	peer, _ := net.ResolveUDPAddr("udp", os.Args[2]+":7000")
	var heardAt atomic.Pointer[time.Time]
	go func() {
		for buffer := make([]byte, 16); ; {
			conn.ReadFrom(buffer)
			now := time.Now()
			heardAt.Store(&now)
		}
	}()
	for range time.Tick(interval) {
		for range 1 + rumors.Load() {
			conn.WriteTo([]byte("alive"), peer)
		}
		if last := heardAt.Load(); last != nil && time.Since(*last) > 2*interval {
			handlers[os.Args[1]]()
		}
	}
}
