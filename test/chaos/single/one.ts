// one NAME OPTIONS FILE CLIENT_LOG: runs one fault in its own process, which may have its own
// network. Writes the outcome to FILE as JSON, with the logs of the nodes.

import { appendFileSync, writeFileSync } from "node:fs";
import { inspect } from "node:util";
import { FAULTS } from "./faults/mod.ts";
import type { Fault } from "./fault.ts";
import { goThrough, type Options } from "./stages.ts";

const [name = "", options = "{}", file = "", clientLog = ""] = process.argv.slice(2);
// Clients are expected to warn during a fault. Node's own listener would print into the table.
writeFileSync(clientLog, "");
process.removeAllListeners("warning").on("warning", (warning) => {
  appendFileSync(clientLog, `${new Date().toISOString()} ${warning}\n`);
});
const running = goThrough(name, FAULTS[name] as Fault, JSON.parse(options) as Options);
const seen = await running.catch((error: unknown) => {
  appendFileSync(clientLog, `${inspect(error)}\n`);
  // Compose prints the cause, such as a port that is in use, after all of its progress.
  console.error(`${String(error).trim().split("\n").at(-1)} (details in ${clientLog})`);
  process.exit(1);
});
writeFileSync(file, JSON.stringify(seen));
process.exit(0);
