"""For each product: awkward tables, writes to all of them, and queries that show every detail."""

from typing import NamedTuple


class Schema(NamedTuple):
    create: str
    write: str
    show: str
    names: set[str]


JARS = """create table jars (id int primary key, label varchar(20) unique)
insert into jars values (1, 'a'), (2, 'b'), (3, 'c')
create table lids (jar int, foreign key (jar) references jars (id) on delete cascade)
insert into lids values (1), (1), (2), (3)
create table log (line text)
create table still (id int)
"""
JAR_WRITES = """update jars set label = 'z' where id = 1
delete from jars where id = 2
insert into jars values (4, 'b')
insert into lids values (1), (4)
"""
JAR_QUERIES = "select * from jars\nselect * from lids\nselect * from log\n"
NAMES = {"jars", "lids", "log", "still", "o'd%s \"t"}

POSTGRES = Schema(
    JARS
    + r"""create function note() returns trigger language plpgsql
  as 'begin insert into log values (tg_op); return null; end'
create trigger usual after insert or update or delete on jars for each row execute function note()
create trigger every after insert on jars execute function note()
alter table jars enable always trigger every
create table "o'd%s ""t" (id int generated always as identity primary key, gone int, t int, j json,
  k jsonb, twice int generated always as (t * 2) stored, b bytea, f float8, n numeric, a int[],
  w timestamptz, p point, s text)
alter table "o'd%s ""t" drop gone
insert into "o'd%s ""t" (t, j, k, b, f, n, a, w, p, s) values (1, '{"b": 1,  "b": 2}', 'null',
  '\x00ff', '-0', 1.000000000000000000010, '[0:1]={1,null}', '2030-01-02 03:04:05', '(1,2)',
  'é\''"%'), (2, null, null, '', 'nan', null, '{}', null, null, '')
create table parts (id int primary key, v int) partition by range (id)
create table low partition of parts for values from (0) to (10)
create table high partition of parts default
insert into parts values (1, 1), (11, 1)
create trigger usual after insert or update on parts for each row execute function note()
create schema tenant
create table tenant.jars (own int) inherits (still)
insert into tenant.jars values (1, 1)""",
    JAR_WRITES
    + """update "o'd%s ""t" set t = 5, k = null where id = 1
delete from "o'd%s ""t" where id = 2
update parts set id = 12 where id = 1
update tenant.jars set own = 2""",
    JAR_QUERIES
    + """select r::text from "o'd%s ""t" r
select tableoid, * from parts
select * from tenant.jars
select tgname, tgenabled from pg_trigger""",
    NAMES | {"parts", "tenant.jars"},
)
MYSQL = Schema(
    JARS
    + r"""create trigger usual after insert on jars for each row insert into log values ('100%')
create trigger later after insert on jars for each row insert into log values ('é')
create table `o'd%s "t` (id bigint auto_increment primary key, t int, twice int as (t * 2), j json,
  b blob, f float, n decimal(30, 21), x bit(3), e enum('2', '1'), p point, w datetime,
  s varchar(9) character set latin1, u timestamp(6) default now(6) on update now(6))
insert into `o'd%s "t` (t, j, b, f, n, x, e, p, w, s) values (1, 'null', x'00ff', 1.2345678,
  1.00000000000000000001, 5, '1', point(1, 2), '2030-01-02 03:04:05', 'é\\''"%')
update `o'd%s "t` set id = 0
create table parts (id int primary key) partition by hash (id) partitions 2
create database tenant
create table tenant.jars (own text) engine = MyISAM
insert into tenant.jars values ('a'), ('A'), (null)""",
    JAR_WRITES
    + """update `o'd%s "t` set f = 1.2345679
insert into parts values (1), (2)
update tenant.jars set own = coalesce(upper(own), 'NULL')""",
    JAR_QUERIES
    + """select *, f + 0e0 from `o'd%s "t`
select * from parts
select * from tenant.jars
select trigger_name, action_order, action_statement, sql_mode, definer
  from information_schema.triggers""",
    NAMES | {"parts", "tenant.jars"},
)
SQLITE = Schema(
    JARS
    + """pragma foreign_keys = on
create trigger usual after insert on JARS begin insert into log values ('x'); end
create table "o'd%s ""t" (id integer primary key autoincrement, t, twice as (t * 2), b, w, s)
insert into "o'd%s ""t" (t, b, w, s) values (1, x'00ff', '2030-01-02T03:04:05', 1),
  (2, '', null, cast(x'ff0041' as text))
create table notes_tags (a, b, c, primary key (b, a)) without rowid
insert into notes_tags values (1, 2, 3)
create virtual table notes using fts5(body)
insert into notes values ('red lentils')""",
    JAR_WRITES
    + """update "o'd%s ""t" set s = 1.0
update notes_tags set c = 4
update notes set body = 'green peas'""",
    JAR_QUERIES
    + """select id, twice, b, typeof(s), hex(s) from "o'd%s ""t"
select rowid, * from lids
select * from notes_tags
select * from notes('lentils')
insert into notes (notes) values ('integrity-check')
select sql from sqlite_master where type = 'trigger'
pragma integrity_check""",
    NAMES | {"notes", "notes_tags"},
)
MONGODB = Schema(
    r"""{"insert": "jars", "documents": [{"_id": 1, "label": "a"}, {"_id": {"a": 2}, "label": "b"}]}
{"createIndexes": "jars", "indexes": [{"key": {"label": 1}, "name": "label", "unique": true}]}
{"create": "still"}
{"insert": "o'd%s \"t", "documents": [{"twice": 2, "w": {"$date": "2030-01-02T03:04:05Z"}, "f": 1.0,
  "b": {"$binary": {"base64": "AP8=", "subType": "0"}}, "n": {"$numberDecimal": "1.10"}}]}""",
    r"""{"delete": "jars", "deletes": [{"q": {"_id": 1}, "limit": 1}]}
{"update": "jars", "updates": [{"q": {}, "u": {"label": "a"}}]}
{"update": "o'd%s \"t", "updates": [{"q": {}, "u": {"$set": {"f": 1}}}]}""",
    '{"find": "jars"}\n' + r"""{"find": "o'd%s \"t"}""",
    NAMES - {"lids", "log"},
)
SCHEMAS = {"psycopg": POSTGRES, "pymysql": MYSQL, "sqlite3": SQLITE, "pymongo": MONGODB}
