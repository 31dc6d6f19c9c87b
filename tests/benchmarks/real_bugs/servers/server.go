// HTTP server of the Go applications. ../README.md describes its protocol.
package main

import (
	"errors"
	"io"
	"log"
	"net/http"
	"os"
)

type operations map[string]func(key, value string) (string, error)

var errAbsent = errors.New("no such key")

func serve(all operations) {
	for name, operation := range all {
		http.HandleFunc("/"+name, func(w http.ResponseWriter, r *http.Request) {
			var result string
			value, err := io.ReadAll(r.Body)
			if err == nil {
				result, err = operation(r.URL.Query().Get("k"), string(value))
			}
			switch err {
			case nil:
				io.WriteString(w, result)
			case errAbsent:
				w.WriteHeader(http.StatusNotFound)
			default:
				log.Print(err)
				http.Error(w, err.Error(), http.StatusInternalServerError)
			}
		})
	}
	must(http.ListenAndServe(os.Args[1], nil))
}

func must(err error) {
	if err != nil {
		log.Fatal("fatal: ", err)
	}
}
