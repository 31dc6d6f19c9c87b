// Decoder for the page's embedded data: base64, optional deflate, JSON, and delta-encoded columns.

const MICRO = 1e6;
const OUTCOMES = ["ok", "fail", "unknown"];

const BRACE = "{".charCodeAt(0);

function bytesOf(word) {
  return Uint8Array.from(atob(word.trim()), (letter) => letter.charCodeAt(0));
}

// Decode data that is not deflated synchronously. Return null for deflated data.
function unpackNow(word) {
  const bytes = bytesOf(word);
  return bytes[0] === BRACE ? JSON.parse(new TextDecoder().decode(bytes)) : null;
}

async function unpack(word) {
  const bytes = bytesOf(word);
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
  return new Response(stream).json();
}

function summed(differences) {
  const values = new Float64Array(differences.length);
  let sum = 0;
  for (let i = 0; i < values.length; i++) values[i] = sum += differences[i];
  return values;
}

function operationsOf(packed) {
  const operations = {
    total: packed.total,
    size: packed.shown,
    complete: packed.total === packed.shown,
    words: packed.words,
    index: summed(packed.index),
    sent: summed(packed.sent).map((time) => time / MICRO),
    lag: Float64Array.from(packed.lag, (time) => time / MICRO),
    took: Float64Array.from(packed.took, (time) => (time < 0 ? -1 : time / MICRO)),
    outcome: Uint8Array.from(packed.outcome),
    process: packed.process,
    node: packed.node,
    call: packed.call,
    answer: packed.answer,
    workload: packed.workload,
    kind: packed.kind ? packed.kind.map((word) => packed.words[word]) : [],
    flow: packed.flow || [],
    requests: new Map(),
  };
  operations.flow.forEach((index, place) => {
    if (index < 0) return;
    if (!operations.requests.has(index)) operations.requests.set(index, []);
    operations.requests.get(index).push(place);
  });
  operations.level = Float32Array.from(operations.took, (took) => Math.log10(Math.max(took, 1e-6)));
  operations.places = new Map(Array.from(operations.index, (index, place) => [index, place]));
  return operations;
}

// Return the first index whose time is not before `time`. The columns are sorted by time.
function firstAt(times, time) {
  let low = 0;
  let high = times.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (times[middle] < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

// A flow comes with its requests, and a request with its flow.
function operationText(operations, i) {
  const requests = operations.requests.get(operations.index[i]) || [];
  const flow = operations.places.get(operations.flow[i]);
  return {
    ...plainText(operations, i),
    requests: requests.map((place) => plainText(operations, place)),
    flow: flow === undefined ? null : plainText(operations, flow),
  };
}

function plainText(operations, i) {
  const word = (column) => operations.words[operations[column][i]];
  const took = operations.took[i];
  const outcome = OUTCOMES[operations.outcome[i]];
  return {
    call: word("call"),
    answer: word("answer"),
    outcome,
    kind: operations.kind[i] || "",
    who: `process ${operations.process[i]}${word("node") ? ` → ${word("node")}` : ""}`,
    workload: word("workload"),
    sent: operations.sent[i],
    lag: operations.lag[i],
    took: took < 0 ? null : took,
    index: operations.index[i],
  };
}
