"""Creates the tables of the notes service."""

import os

import psycopg

with psycopg.connect(os.environ["DATABASE_URL"]) as database:
    database.execute("create table users (name text primary key, hash bytea, token text unique)")
    database.execute("create table notes (id serial primary key, owner text, text text, likes int)")
