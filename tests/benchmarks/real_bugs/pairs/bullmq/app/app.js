// `submit` queues a job, whose name a worker adds to the set `done`.
const { Queue, Worker } = require("bullmq");
const Redis = require("ioredis");
const { serve } = require("./server");

const connection = { host: "broker" };
const db = new Redis({ ...connection, maxRetriesPerRequest: null });
const queue = new Queue("jobs", { connection });
const worker = new Worker("jobs", (job) => db.sadd("done", job.name), { connection });
for (const each of [db, queue, worker]) each.on("error", (error) => console.error(String(error)));

serve({ submit: async (_, name) => (await queue.add(name, {})).id });
