#!/bin/sh
# Signs up, logs in, writes a note, likes it and reads it.
set -e
send() { path=$1; shift; curl -fsS "$PLANC_URL$path" -H 'Content-Type: application/json' "$@"; }
account='{"name": "tester", "password": "correct-horse-7"}'

send /signup -d "$account" >/dev/null
token=$(send /login -d "$account" | cut -d '"' -f 4)
id=$(send /notes -H "Authorization: Bearer $token" -d '{"text": "buy milk"}' | tr -dc 0-9)
send "/notes/$id/like" -H "Authorization: Bearer $token" -X POST >/dev/null
send "/notes/$id" -H "Authorization: Bearer $token" >/dev/null
