// Preloaded by reproduce.py. It lists the inode of each synced file in `synced`.
const fs = require("node:fs");

for (const name of ["fsync", "fsyncSync", "fdatasync", "fdatasyncSync"]) {
  const original = fs[name];
  fs[name] = (descriptor, ...rest) => {
    fs.appendFileSync("synced", `${fs.fstatSync(descriptor).ino}\n`);
    return original(descriptor, ...rest);
  };
}
