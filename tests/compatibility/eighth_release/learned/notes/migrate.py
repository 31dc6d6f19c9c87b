"""Migration that creates the tables and the only account."""

import os
import sqlite3

sqlite3.connect(os.environ["NOTES_FILE"]).executescript("""
create table users (name text primary key, digest text);
create table sessions (token text primary key);
create table notes (id integer primary key autoincrement, text text);
insert into users
values ('ada', '3dc8bc276833c21890daf7f3dcf4f14088d6e0b055be21579b6d2b569ef11ef2');
""")
