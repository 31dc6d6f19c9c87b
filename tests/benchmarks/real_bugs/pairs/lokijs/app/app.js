// A key-value store that saves the database before it acknowledges a write.
const { promisify } = require("node:util");
const Loki = require("lokijs");
const { serialized, serve } = require("./server");

const db = new Loki("db.json");
const save = promisify(db.saveDatabase.bind(db));

db.loadDatabase({}, () => {
  const entries = db.getCollection("entries") ?? db.addCollection("entries");
  serve({
    read: serialized((key) => entries.findOne({ key })?.value ?? null),
    write: serialized((key, value) => {
      const entry = entries.findOne({ key });
      if (entry) entries.update(Object.assign(entry, { value }));
      else entries.insert({ key, value });
      return save();
    }),
  });
});
