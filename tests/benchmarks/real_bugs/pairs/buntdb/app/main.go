// A key-value store that syncs every write.
package main

import (
	"github.com/tidwall/buntdb"
)

func main() {
	db, err := buntdb.Open("data.db")
	must(err)
	var config buntdb.Config
	must(db.ReadConfig(&config))
	config.SyncPolicy = buntdb.Always
	must(db.SetConfig(config))
	serve(operations{
		"write": func(key, value string) (string, error) {
			return "", db.Update(func(tx *buntdb.Tx) error {
				_, _, err := tx.Set(key, value, nil)
				return err
			})
		},
		"read": func(key, _ string) (value string, err error) {
			err = db.View(func(tx *buntdb.Tx) (err error) {
				value, err = tx.Get(key)
				return err
			})
			if err == buntdb.ErrNotFound {
				err = errAbsent
			}
			return value, err
		},
	})
}
