// A key-value store that syncs every write. Its small buffer makes compactions frequent.
package main

import (
	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
)

func main() {
	db, err := leveldb.OpenFile("db", &opt.Options{WriteBuffer: 2048})
	must(err)
	serve(operations{
		"write": func(key, value string) (string, error) {
			return "", db.Put([]byte(key), []byte(value), &opt.WriteOptions{Sync: true})
		},
		"read": func(key, _ string) (string, error) {
			value, err := db.Get([]byte(key), nil)
			if err == leveldb.ErrNotFound {
				err = errAbsent
			}
			return string(value), err
		},
	})
}
