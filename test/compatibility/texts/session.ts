// Runs the commands of the transcript: Kafka's tools against Kafka, or ours against a node.

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { argumentsAs } from "../../../packages/cli/registry.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { startCommand } from "../../harness/processes.ts";
import type { Software } from "../../harness/software.ts";
import { type Ended, tools } from "../tools/tools.ts";
import { consumerProtocolMember, liveMember, openTransaction } from "./clients.ts";
import { linesOf, type Recording, readRecordings, type Text, TOOL_FIXTURES } from "./recording.ts";

/** The transcript's ports of the broker, of the controller, and without a listener. */
const PORTS = ["19092", "19093", "19094"];
const NO_HTTP = ["metrics", "console"].flatMap((one) => ["--override", `odradek.${one}.listener=`]);

/** Returns the transcript with the output that `step` returns for each command. */
export async function runSession(
  software: Software,
  step: (recording: Recording, execute: (command: string) => Promise<Text>) => Promise<Text>,
): Promise<Recording[]> {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await temporaryFolder("texts"), removeFolder);
  const running = cleanup.use(new AsyncDisposableStack());
  const transaction = cleanup.use(new AsyncDisposableStack());
  const port = await freePorts(PORTS.length);
  const [address, file] = [`localhost:${port}`, join(folder, "server.properties")];
  const local = new Map(PORTS.map((recorded, i) => [recorded, `${port + i}`]));
  local.set("LOG_DIR", join(folder, "data")).set("server.properties", file);
  const recorded = new Map([...local].map(([from, to]) => [to, from]));
  await writeFile(file, translate(await readInput("server.properties"), local));
  const isKafka = software.kind === "kafka";
  const execute = async (command: string): Promise<Text> => {
    const [line = "", inputFile] = command.split(" < ");
    const [tool = "", ...args] = wordsOf(line).map((word) =>
      word.endsWith(".json") ? join(TOOL_FIXTURES, word) : translate(word, local),
    );
    const input = inputFile === undefined ? "" : await readInput(inputFile);
    const { output, errors, code } = await (isKafka ? tools.kafka : runOurs)(tool, args, input);
    const lines = (text: string): string[] => linesOf(translate(text, recorded));
    return { out: lines(output), err: lines(errors), code: code ?? -1 };
  };
  const actions: Record<string, () => Promise<unknown>> = {
    "+start": async () => {
      const command = [...(await software.server()), file, ...(isKafka ? [] : NO_HTTP)];
      // A node would show these variables of the harness as configs.
      const environment = {
        KAFKA_HOME: undefined,
        KAFKA_VERSION: undefined,
        KAFKA_TOOL_OPTS: undefined,
      };
      const node = await startCommand(command, {
        port,
        environment,
        readyLine: software.readyLine,
      });
      running.defer(async () => void (await node.stop()));
    },
    "+groups": async () => {
      await (await consumerProtocolMember(address, "modern"))[Symbol.asyncDispose]();
      running.use(await consumerProtocolMember(address, "live848"));
      running.use(await liveMember(address));
    },
    "+begin": async () => transaction.use(await openTransaction(address)),
    "+end": () => transaction.disposeAsync(),
    "+stop": () => running.disposeAsync(),
  };
  const results: Recording[] = [];
  for (const one of await readRecordings()) {
    await actions[one.name]?.();
    results.push(one.name in actions ? one : { ...one, text: await step(one, execute) });
  }
  return results;
}

async function runOurs(tool: string, args: readonly string[], input: string): Promise<Ended> {
  const terminal = new MemoryTerminal(input);
  const code = await run(argumentsAs(`${tool}.sh`, args), terminal);
  const errors = terminal.remarks.flatMap(linesOf).map((line) => `${line}\n`);
  return { output: terminal.output, errors: errors.join(""), code };
}

function readInput(name: string): Promise<string> {
  return readFile(join(TOOL_FIXTURES, name), "utf8");
}

/** A number is replaced only where it is a port. */
function translate(text: string, words: ReadonlyMap<string, string>): string {
  const patterns = [...words.keys()].map((word) =>
    /^\d/.test(word) ? `(?<=:|localhost +|port"?[=:] ?)${word}\\b` : RegExp.escape(word),
  );
  return text.replace(new RegExp(patterns.join("|"), "g"), (word) => words.get(word) ?? word);
}

/** Splits at spaces outside single quotes. */
function wordsOf(command: string): string[] {
  return (command.match(/(?:'[^']*'|[^' ])+/g) ?? []).map((word) => word.replaceAll("'", ""));
}
