// VS Code extension that starts `planc lsp` and connects the editor to it.

const { execFile } = require("child_process");
const { existsSync } = require("fs");
const { join } = require("path");
const { commands, window, workspace } = require("vscode");
const { LanguageClient } = require("vscode-languageclient/node");

const IN_VIRTUAL_ENVIRONMENT = process.platform === "win32" ? "Scripts/planc.exe" : "bin/planc";

let client;

// An untrusted workspace must not choose the program that runs.
function command() {
  if (!workspace.isTrusted) return "planc";
  const folders = (workspace.workspaceFolders ?? []).map((each) => each.uri.fsPath);
  const chosen = workspace.getConfiguration("planc").get("command");
  if (chosen) return chosen.replace("${workspaceFolder}", folders[0] ?? "");
  return folders.map((each) => join(each, ".venv", IN_VIRTUAL_ENVIRONMENT)).find(existsSync) ?? "planc";
}

// planc knows how it was installed, so its own message has the exact command for a missing extra.
function whyItDoesNotStart(program) {
  return new Promise((resolve) => {
    const child = execFile(program, ["lsp"], { timeout: 30_000 }, (error, _, message) => {
      if (error?.code !== "ENOENT") return resolve(message.trim().replace(/\s*\n\s*/g, "; "));
      const remedy = workspace.isTrusted ? "" : "trust the workspace, ";
      resolve(`${program} was not found: ${remedy}install planc into the workspace's .venv, or set planc.command`);
    });
    child.stdin?.end();
  });
}

async function start() {
  const server = { command: command(), args: ["lsp"] };
  const documents = [{ language: "plan" }];
  client = new LanguageClient("planc", "planc", server, { documentSelector: documents });
  try {
    await client.start();
  } catch (error) {
    client = undefined; // A client that has not started cannot be stopped.
    window.showErrorMessage(`planc: ${(await whyItDoesNotStart(server.command)) || error.message}`);
  }
}

async function restart() {
  await client?.stop();
  await start();
}

async function activate(context) {
  context.subscriptions.push(
    commands.registerCommand("planc.restart", restart),
    workspace.onDidGrantWorkspaceTrust(restart)
  );
  await start();
}

function deactivate() {
  return client?.stop();
}

module.exports = { activate, deactivate };
