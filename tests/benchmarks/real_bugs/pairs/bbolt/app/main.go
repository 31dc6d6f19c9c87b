// A key-value store that does not write its list of free pages, like etcd.
package main

import (
	"go.etcd.io/bbolt"
)

func main() {
	db, err := bbolt.Open("data.db", 0o600, &bbolt.Options{NoFreelistSync: true})
	must(err)
	bucket := []byte("entries")
	must(db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists(bucket)
		return err
	}))
	serve(operations{
		"write": func(key, value string) (string, error) {
			return "", db.Update(func(tx *bbolt.Tx) error {
				return tx.Bucket(bucket).Put([]byte(key), []byte(value))
			})
		},
		"read": func(key, _ string) (value string, err error) {
			err = db.View(func(tx *bbolt.Tx) error {
				stored := tx.Bucket(bucket).Get([]byte(key))
				if stored == nil {
					return errAbsent
				}
				value = string(stored)
				return nil
			})
			return value, err
		},
	})
}
