// Reverse proxy that spreads requests over the replicas of the API, and retries the safe ones.
const { randomUUID } = require("node:crypto");
const { lookup } = require("node:dns/promises");
const http = require("node:http");
const { buffer } = require("node:stream/consumers");

const ATTEMPTS = 3;
const TIMEOUT_MS = 1000;
let turn = 0;

async function forward({ method, url: path }, headers, body) {
  const replicas = await lookup(process.env.API_HOST, { all: true, family: 4 });
  const host = replicas.map((each) => each.address).sort()[turn++ % replicas.length];
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const response = await new Promise((resolve, reject) => {
    const options = { host, port: 8000, method, path, headers, signal, agent: false };
    http.request(options, resolve).on("error", reject).end(body);
  });
  return { status: response.statusCode, body: await buffer(response) };
}

async function respond(request) {
  const body = await buffer(request);
  const headers = { "Content-Length": body.length };
  if (!process.env.RETRY_WITHOUT_KEY) headers["Idempotency-Key"] = randomUUID();
  // A repeated PUT could overwrite a later one.
  for (let left = request.method === "PUT" ? 1 : ATTEMPTS; left > 0; left--) {
    try {
      const response = await forward(request, headers, body);
      if (response.status < 500) return response;
    } catch (error) {
      console.log(`${request.method} ${request.url}: ${error.message}`);
    }
  }
  return { status: 502, body: '{"error": "the API is unavailable"}' };
}

http
  .createServer(async (request, response) => {
    try {
      const { status, body } = await respond(request);
      response.writeHead(status, { "Content-Type": "application/json" }).end(body);
    } catch {
      response.destroy(); // The client disconnected while it sent the body.
    }
  })
  .listen(8080);
process.on("SIGTERM", () => process.exit());
