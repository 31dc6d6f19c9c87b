// `visit` publishes a message, and answers when the subscriber has received it.
const { randomUUID } = require("node:crypto");
const { EventEmitter, once } = require("node:events");
const { createClient } = require("redis");
const { serve } = require("./server");

const publisher = createClient({ url: "redis://broker:6379" });
const subscriber = publisher.duplicate();
const received = new EventEmitter();

async function visit() {
  const id = randomUUID();
  const arrival = once(received, id, { signal: AbortSignal.timeout(1000) });
  await Promise.all([arrival, publisher.publish("visits", id)]);
}

async function main() {
  for (const client of [publisher, subscriber]) {
    client.on("error", (error) => console.error(String(error)));
    await client.connect();
  }
  await subscriber.subscribe("visits", (id) => received.emit(id));
  serve({ visit });
}

main();
