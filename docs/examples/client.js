// A client in Node.js for the server of docs/how-to/write-a-client.md.
const { once } = require("node:events");
const [host, port] = process.argv.slice(2);
let server;

async function request(message) {
  server ??= require("node:net").connect(port, host).on("end", () => server.destroy(new Error("closed")));
  const body = Buffer.from(JSON.stringify(message)), size = Buffer.alloc(4);
  size.writeUInt32BE(body.length);
  server.write(Buffer.concat([size, body]));
  let data = Buffer.alloc(0);
  while (data.length < 4 || data.length < 4 + data.readUInt32BE()) data = Buffer.concat([data, ...(await once(server, "data"))]);
  return JSON.parse(data.subarray(4));
}

(async () => {
  const answer = (message) => console.log(JSON.stringify(message));
  answer({ ready: true });
  for await (const line of require("node:readline").createInterface({ input: process.stdin })) {
    const { id, operation, arguments: { k, v } } = JSON.parse(line);
    try {
      answer({ id, outcome: "ok", value: (await request({ do: operation, key: k, value: v })).value });
    } catch (error) {
      server = undefined;
      if (error.code === "ECONNREFUSED") answer({ id, outcome: "fail", class: "connection_refused" });
      else answer({ id, outcome: "unknown", error: error.message });
    }
  }
  process.exit();
})();
