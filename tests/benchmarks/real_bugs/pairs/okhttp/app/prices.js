// The price service, which speaks HTTP/2 without TLS.
const http2 = require("node:http2");

const [host, port] = process.argv[2].split(":");
http2.createServer((_, response) => response.end("3")).listen(port, host);
