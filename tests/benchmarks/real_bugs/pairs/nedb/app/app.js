// A key-value store that compacts its file every five seconds.
const { promisify } = require("node:util");
const Datastore = require("nedb");
const { serve } = require("./server");

const db = new Datastore({ filename: "data.db" });
const call = (method, ...values) => promisify(db[method]).apply(db, values);

call("loadDatabase").then(() => {
  db.persistence.setAutocompactionInterval(5000);
  serve({
    read: async (key) => (await call("findOne", { key }))?.value ?? null,
    write: (key, value) => call("update", { key }, { key, value }, { upsert: true }),
  });
});
