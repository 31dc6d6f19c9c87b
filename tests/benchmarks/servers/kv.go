// A key-value store over HTTP that does next to nothing: what is measured is who asks it.
package main

import (
	"io"
	"net/http"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
)

func main() {
	var values sync.Map
	http.HandleFunc("/kv/", func(w http.ResponseWriter, r *http.Request) {
		if r.Method == "PUT" {
			body, _ := io.ReadAll(r.Body)
			values.Store(r.URL.Path, body)
			w.Write([]byte("{}"))
			return
		}
		if body, known := values.Load(r.URL.Path); known {
			w.Write(body.([]byte))
			return
		}
		w.Write([]byte(`{"value": null}`))
	})
	serveJobs()
	if err := http.ListenAndServe(os.Args[1], nil); err != nil {
		panic(err)
	}
}

type job struct {
	body   []byte
	polled atomic.Bool
}

// serveJobs adds a login and jobs that need its cookie. A job is done at its second poll.
func serveJobs() {
	var jobs sync.Map
	var last atomic.Int64
	http.HandleFunc("/login", func(w http.ResponseWriter, r *http.Request) {
		http.SetCookie(w, &http.Cookie{Name: "session", Value: r.PostFormValue("user"), Path: "/"})
		w.Write([]byte("{}"))
	})
	http.HandleFunc("/jobs/", func(w http.ResponseWriter, r *http.Request) {
		if cookie, err := r.Cookie("session"); err != nil || cookie.Value == "" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		if r.Method == "POST" {
			body, _ := io.ReadAll(r.Body)
			id := strconv.FormatInt(last.Add(1), 10)
			jobs.Store("/jobs/"+id, &job{body: body})
			w.WriteHeader(http.StatusAccepted)
			w.Write([]byte(`{"id": "` + id + `"}`))
			return
		}
		found, known := jobs.Load(r.URL.Path)
		switch {
		case !known:
			w.WriteHeader(http.StatusNotFound)
		case r.Method == "DELETE":
			jobs.Delete(r.URL.Path)
			w.WriteHeader(http.StatusNoContent)
		case r.URL.RawQuery == "result":
			w.Write(found.(*job).body)
		case !found.(*job).polled.Swap(true):
			w.WriteHeader(http.StatusAccepted)
		}
	})
}
