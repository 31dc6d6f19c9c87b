// `visit` counts a visit on the primary that a sentinel names.
const Redis = require("ioredis");
const { serve } = require("./server");

const db = new Redis({
  name: "store",
  sentinels: ["s1", "s2", "s3"].map((host) => ({ host, port: 26379 })),
  failoverDetector: true,
});
db.on("error", (error) => console.error(String(error)));

serve({ visit: () => db.incr("visits") });
