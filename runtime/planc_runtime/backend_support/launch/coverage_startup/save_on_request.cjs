// Node.js hook that saves V8's coverage when planc asks for it. Node.js itself saves only at a
// normal exit. linux/coverage_snapshot/hooks.py describes the protocol.
//
// A signal handler would run only after the service's current callback. A worker thread therefore
// waits for the request, and interrupts the main thread through the inspector.
"use strict";
const fs = require("fs");
const path = require("path");
const { Worker, isMainThread, workerData } = require("worker_threads");

const POLL_MILLISECONDS = 20;
const START_MILLISECONDS = 10000;
const SAVE = "planc.saveCoverage";

function announce(announcement, worker, helpers) {
  fs.writeFileSync(announcement, `JavaScript 0 ${worker} ${process.pid} + ${helpers.join(" ")}`);
}

function install(savers) {
  const announcement = path.join(savers, String(process.pid));
  const thread = new Int32Array(new SharedArrayBuffer(4));
  // No code of the service has run yet, so these threads only compile and collect garbage.
  const helpers = fs.readdirSync("/proc/self/task").filter((each) => Number(each) !== process.pid);
  const save = () => {
    require("v8").takeCoverage();
    announce(announcement, thread[0], helpers);
    if (fs.existsSync(path.join(savers, "freeze"))) process.kill(process.pid, "SIGSTOP");
  };
  Object.defineProperty(globalThis, Symbol.for(SAVE), { value: save });
  const options = { workerData: { [SAVE]: announcement, thread, helpers }, env: {}, execArgv: [] };
  new Worker(__filename, options).on("error", () => {}).unref();
  Atomics.wait(thread, 0, 0, START_MILLISECONDS);
}

function watch(announcement, thread, helpers) {
  const inspector = require("inspector");
  const tid = Number(path.basename(fs.readlinkSync("/proc/thread-self")));
  announce(announcement, tid, helpers);
  Atomics.store(thread, 0, tid);
  Atomics.notify(thread, 0);
  let isIdle = true;
  setInterval(() => {
    if (!isIdle || fs.existsSync(announcement)) return;
    isIdle = false;
    const session = new inspector.Session();
    session.connectToMainThread();
    session.post("Runtime.evaluate", { expression: `globalThis[Symbol.for("${SAVE}")]()` }, () => {
      session.disconnect();
      isIdle = fs.existsSync(path.dirname(announcement));
    });
    if (fs.existsSync(path.join(path.dirname(announcement), "freeze"))) {
      fs.writeFileSync(`${announcement}.next`, "");
    }
  }, POLL_MILLISECONDS);
}

try {
  if (isMainThread && process.env.PLANC_COVERAGE_SAVERS && process.env.NODE_V8_COVERAGE) {
    install(process.env.PLANC_COVERAGE_SAVERS);
  } else if (workerData && workerData[SAVE]) {
    watch(workerData[SAVE], workerData.thread, workerData.helpers);
  }
} catch (error) {
  // The node must not fail because it is measured.
  console.error(`planc: coverage is saved only at exit: ${error}`);
}
