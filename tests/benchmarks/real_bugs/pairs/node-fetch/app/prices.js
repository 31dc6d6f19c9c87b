// The price service, which streams its list in five chunks.
const http = require("node:http");
const { setTimeout: sleep } = require("node:timers/promises");

const [host, port] = process.argv[2].split(":");
const server = http.createServer(async (_, response) => {
  for (let item = 0; item < 5; item++) {
    response.write(`item ${item}: 3\n`);
    await sleep(50);
  }
  response.end();
});
server.listen(port, host);
