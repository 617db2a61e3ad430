// The entry point of a single node. It omits the other commands and their argument parser: the
// launcher uses main.ts unless the arguments are only a properties file and overrides.

import "./first_process.ts";
import { parseArgs } from "node:util";
import { restrictLibraryAddons } from "@odradek/protocol/native";
import { runNode } from "./run_node.ts";
import { processTerminal } from "./terminal.ts";

restrictLibraryAddons();
const args = process.argv.slice(2);
const { values, positionals } = parseArgs({
  args: args.slice(1),
  options: { override: { type: "string", multiple: true, default: [] } },
  allowPositionals: true,
});
const terminal = processTerminal(args);
terminal.outliveReader();
void runNode(positionals[0], values.override, terminal).then(async (exitCode) => {
  await terminal.flush();
  process.exit(exitCode);
});
