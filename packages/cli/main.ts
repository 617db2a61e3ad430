// Where the executable begins, after the launcher has found the right Node.

import "./first_process.ts";
import { debuglog } from "node:util";
import { restrictLibraryAddons } from "@odradek/protocol/native";
import { failureText, oneLine } from "./failure_text.ts";
import { argumentsAs } from "./registry.ts";
import { run } from "./program.ts";
import { processTerminal } from "./terminal.ts";

restrictLibraryAddons();
/** How the program was called; the launcher says it where it stands between. */
const program = process.env["ODRADEK_PROGRAM"] ?? process.argv[1] ?? "";
const args = argumentsAs(program, process.argv.slice(2));
const terminal = processTerminal(args);
// A node's log needs the stack trace of a crash.
if (args[0] !== "start" && !debuglog("odradek").enabled) {
  process.once("uncaughtException", (error) => {
    const hint = "set NODE_DEBUG=odradek for a stack trace";
    terminal.remark(`Unexpected error: ${oneLine(failureText(error))}; ${hint}`, "bad");
    void terminal.flush().finally(() => process.exit(1));
  });
}
const exitCode = await run(args, terminal);
await terminal.flush();
process.exit(exitCode);
