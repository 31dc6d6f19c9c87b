create table if not exists orders (id bigserial primary key, request text unique, item text not null);
create table if not exists outbox (order_id bigint primary key, published timestamptz);
create table if not exists shipments (order_id bigint primary key references orders, item text not null);
create table if not exists prices (sku text primary key, cents bigint not null, version bigint not null);
