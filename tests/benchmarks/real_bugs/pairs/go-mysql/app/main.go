// `submit` inserts an order, and never retries.
package main

import (
	"database/sql"
	"log"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

func main() {
	db, err := sql.Open("mysql", "planc@tcp(db:3306)/planc?interpolateParams=true")
	must(err)
	for {
		if _, err = db.Exec("create table if not exists orders (name text)"); err == nil {
			break
		}
		log.Print(err)
		time.Sleep(time.Second)
	}
	serve(operations{"submit": func(_, name string) (string, error) {
		_, err := db.Exec("insert into orders values (?)", name)
		return "", err
	}})
}
