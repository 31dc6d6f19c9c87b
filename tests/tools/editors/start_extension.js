// Activates the extension with stand-ins for VS Code, and prints what it starts and shows.
// usage: node start_extension.js EXTENSION WORKSPACE
// The workspace is untrusted at first, and then trusted. No language server ever connects.

const Module = require("module");

const [extension, folder] = process.argv.slice(2);
let grantTrust;
const workspace = {
  isTrusted: false,
  workspaceFolders: [{ uri: { fsPath: folder } }],
  getConfiguration: () => ({ get: () => "" }),
  onDidGrantWorkspaceTrust: (listener) => (grantTrust = listener),
};
class LanguageClient {
  constructor(id, name, server) {
    console.log(`started ${server.command}`);
  }
  async start() {
    throw new Error("the connection was closed");
  }
}
const standIns = {
  vscode: { workspace, commands: { registerCommand() {} }, window: { showErrorMessage: console.log } },
  "vscode-languageclient/node": { LanguageClient },
};
const load = Module._load;
Module._load = (name, ...rest) => standIns[name] ?? load(name, ...rest);

require(extension)
  .activate({ subscriptions: [] })
  .then(() => {
    workspace.isTrusted = true;
    return grantTrust();
  });
