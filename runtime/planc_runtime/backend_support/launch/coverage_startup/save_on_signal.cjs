// Node.js hook that saves V8's coverage when planc asks for it. Node.js itself saves only at a
// normal exit. linux/coverage_snapshot/signalled_savers.py describes the protocol.
"use strict";
const fs = require("fs");
const path = require("path");

const SIGNAL = "SIGSTKFLT"; // Linux never sends it, and programs do not use it.
const savers = process.env.PLANC_COVERAGE_SAVERS;

if (savers && process.env.NODE_V8_COVERAGE && require("worker_threads").isMainThread) {
  const number = require("os").constants.signals[SIGNAL];
  const announce = () => {
    try {
      fs.writeFileSync(path.join(savers, String(process.pid)), `JavaScript ${number}`);
    } catch {
      // The node must not fail because it is measured.
    }
  };
  process.on(SIGNAL, () => {
    require("v8").takeCoverage();
    announce();
    if (fs.existsSync(path.join(savers, "freeze"))) process.kill(process.pid, "SIGSTOP");
  });
  announce();
}
