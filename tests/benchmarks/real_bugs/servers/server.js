// HTTP server of the Node.js applications. ../README.md describes its protocol.
const http = require("node:http");
const { text } = require("node:stream/consumers");

exports.serve = (operations) => {
  const [host, port] = process.argv[2].split(":");
  const server = http.createServer(async (request, response) => {
    try {
      const url = new URL(request.url, `http://${host}`);
      const operation = operations[url.pathname.slice(1)];
      const result = await operation(url.searchParams.get("k"), await text(request));
      response.statusCode = result === null ? 404 : 200;
      response.end(String(result ?? ""));
    } catch (error) {
      console.error(String(error));
      response.statusCode = 500;
      response.end(String(error));
    }
  });
  server.listen(port, host);
};

// Wraps an operation, so that it waits for all earlier wrapped operations.
let last = Promise.resolve();
exports.serialized = (operation) => (key, value) => {
  const result = last.then(() => operation(key, value));
  last = result.catch(() => {});
  return result;
};
