// A key-value store that acknowledges a write when it is in the file.
const fs = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { JsonlDB } = require("@alcalzone/jsonl-db");
const { serialized, serve } = require("./server");

const file = "db.jsonl";
// A crash leaves the lock behind, and no other process uses the file.
fs.rmSync(`${file}.lock`, { recursive: true, force: true });
const db = new JsonlDB(file, { autoCompress: { sizeFactor: 2, sizeFactorMinimumSize: 60 } });

// The package writes in the background, and does not report when it has done so.
function isWritten(value) {
  try {
    return fs.readFileSync(file, "utf8").includes(JSON.stringify(value));
  } catch {
    return false;
  }
}

async function write(key, value) {
  db.set(key, value);
  while (!isWritten(value)) await sleep(2);
}

const read = (key) => db.get(key) ?? null;
db.open().then(() => serve({ read: serialized(read), write: serialized(write) }));
