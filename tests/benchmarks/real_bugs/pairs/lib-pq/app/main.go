// `visit` reads a document of 50 kB from PostgreSQL.
package main

import (
	"database/sql"
	"os"

	_ "github.com/lib/pq"
)

func main() {
	db, err := sql.Open("postgres", "postgres://postgres@"+os.Args[2]+"/postgres?sslmode=disable")
	must(err)
	serve(operations{"visit": func(_, _ string) (string, error) {
		var document string
		return "", db.QueryRow("select repeat('x', 50000)").Scan(&document)
	}})
}
