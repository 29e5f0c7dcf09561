// Uses the ported dependencies. Each start checks what earlier ones stored, adds more, and prints the totals.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"time"

	old "github.com/boltdb/bolt"
	"github.com/go-kit/log/term"
	"github.com/hashicorp/go-sockaddr"
	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
	"hearsay.example/hearsay"
)

// Five values outgrow Bolt's first memory map.
const values, valueBytes = 5, 1 << 20

var name = []byte("values")

func valueOf(key []byte) []byte { return bytes.Repeat(key, valueBytes) }

func storeInBbolt() (count int) {
	db := hearsay.Must(bbolt.Open("bbolt", 0o600, &bbolt.Options{InitialMmapSize: 10 << 30}))
	for range values {
		hearsay.Check(db.Update(func(tx *bbolt.Tx) error {
			bucket := hearsay.Must(tx.CreateBucketIfNotExists(name))
			key := []byte{byte(hearsay.Must(bucket.NextSequence()))}
			return bucket.Put(key, valueOf(key))
		}))
	}
	hearsay.Check(db.View(func(tx *bbolt.Tx) error {
		return errors.Join(<-tx.Check(), tx.Bucket(name).ForEach(func(key, value []byte) error {
			if bytes.Equal(value, valueOf(key)) {
				count++
			}
			return nil
		}))
	}))
	return count
}

func countInBolt() (starts uint64) {
	hearsay.Check(hearsay.Must(old.Open("bolt", 0o600, nil)).Update(func(tx *old.Tx) (err error) {
		starts, err = hearsay.Must(tx.CreateBucketIfNotExists(name)).NextSequence()
		return err
	}))
	return starts
}

func countInLevelDB() (starts int) {
	db := hearsay.Must(leveldb.OpenFile("leveldb", nil))
	marks, _ := db.Get(name, nil)
	hearsay.Check(db.Put(name, append(marks, 0), &opt.WriteOptions{Sync: true}))
	return len(hearsay.Must(db.Get(name, nil)))
}

func main() {
	file := hearsay.Must(os.Create("mapped"))
	hearsay.Check(unix.Flock(int(file.Fd()), unix.LOCK_EX))
	_, err := unix.Mmap(int(file.Fd()), 0, 1, unix.PROT_READ, unix.MAP_SHARED)
	fmt.Printf("bbolt %d, bolt %d, leveldb %d, terminal %t, mmap refused %t, address %s\n",
		storeInBbolt(), countInBolt(), countInLevelDB(), term.IsTerminal(os.Stdout), err == unix.ENOSYS,
		hearsay.Must(sockaddr.GetPrivateIP()))
	time.Sleep(time.Hour)
}
