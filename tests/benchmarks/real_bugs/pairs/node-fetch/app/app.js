// `visit` returns a price list, which a loop keeps fresh.
const { setTimeout: sleep } = require("node:timers/promises");
const fetch = require("node-fetch");
const { serve } = require("./server");

let latest = { time: -Infinity };

async function refresh() {
  for (;;) {
    try {
      const response = await fetch("http://prices:8000/prices");
      latest = { prices: await response.text(), time: performance.now() };
    } catch (error) {
      console.error(String(error));
    }
    await sleep(500);
  }
}

function visit() {
  if (performance.now() - latest.time > 3000) throw new Error("the prices are stale");
  return latest.prices;
}

refresh();
serve({ visit });
