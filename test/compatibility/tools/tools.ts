// Runs kcat and Kafka's command-line tools, and collects their output.

import { spawn } from "node:child_process";
import { kafkaTool } from "../../harness/java/kafka.ts";

/** A JVM starts slowly on a busy machine. */
const TOOL_MS_MAX = 240_000;

export interface Ended {
  readonly code: number | null;
  /** Standard output. */
  readonly output: string;
  readonly errors: string;
}

export const tools = {
  kafka: (name: string, args: readonly string[], input = ""): Promise<Ended> =>
    run(kafkaTool(name, args), input),
  /** Interrupts the tool when its output matches. */
  kafkaUntil: (until: RegExp, name: string, args: readonly string[]): Promise<Ended> =>
    run(kafkaTool(name, args), "", until),
  kcat: (args: readonly string[], input = ""): Promise<Ended> => run(["kcat", [...args]], input),
};

function run([command, args]: [string, string[]], input: string, until?: RegExp): Promise<Ended> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { timeout: TOOL_MS_MAX, killSignal: "SIGKILL" });
    let [output, errors] = ["", ""];
    child.stdout.on("data", (chunk: Buffer) => {
      output += chunk.toString();
      if (until?.test(output)) child.kill("SIGINT");
    });
    child.stderr.on("data", (chunk: Buffer) => (errors += chunk.toString()));
    // One that needs no input may have gone before it was given any.
    child.stdin.on("error", () => undefined);
    child.stdin.end(input);
    child.once("error", reject);
    child.once("close", (code) => resolve({ code, output, errors }));
  });
}
