// odradek throwaway: the in-memory broker of @odradek/testing, for tests in any language.

import type { TestBrokerOptions, TestTopic } from "@odradek/testing";
import { InvalidArgumentError } from "commander";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { gather } from "../flags/values.ts";
import { parentExit } from "../parent_exit.ts";
import { toldToStop } from "../signals.ts";
import type { Terminal } from "../terminal.ts";

interface ThrowawayFlags {
  readonly topic?: readonly TestTopic[];
  readonly port?: number;
  readonly override?: readonly string[];
  readonly user?: readonly string[];
  readonly tls?: boolean;
  readonly registry?: boolean;
  readonly exitOnEof?: boolean;
  readonly verbose?: boolean;
}

const PORT_MAX = 65_535;
const PARTITIONS_MAX = 10_000;

export const throwaway: CliCommand = {
  name: "throwaway",
  hasProgress: true,
  examples: [
    "odradek throwaway --topic orders:3 --topic payments",
    "odradek throwaway --port 9092 --registry",
  ],
  describe(program, terminal) {
    program
      .option("--topic <name[:partitions]>", "create a topic; repeatable", addTopic)
      .option("--port <port>", "port on 127.0.0.1 (default: a free one)", parsePort)
      .option("--override <key=value>", "set a broker configuration key; repeatable", gather)
      .option("--user <name=password>", "require SASL, and create a user; repeatable", gather)
      .option("--tls", "require TLS, with a new self-signed certificate")
      .option("--registry", "also start a schema registry")
      .option("--exit-on-eof", "also exit when standard input is closed")
      .option("--verbose", "write the whole log to standard error, not only the errors")
      .action((flags: ThrowawayFlags) => runBroker(flags, terminal));
  },
};

async function runBroker(flags: ThrowawayFlags, terminal: Terminal): Promise<void> {
  const options = brokerOptions(flags, terminal);
  const { startBroker } = await import("@odradek/testing");
  const failure = Promise.withResolvers<Error>();
  const broker = await startBroker({ ...options, onFailure: failure.resolve });
  const exits: Promise<unknown>[] = [failure.promise, toldToStop(), parentExit()];
  if (flags.exitOnEof) exits.push(discard(terminal.input));
  terminal.outliveReader();
  terminal.print(
    JSON.stringify({
      bootstrapServers: broker.address,
      schemaRegistryUrl: flags.registry ? broker.registryUrl : undefined,
      caCertificate: broker.tls?.ca,
      pid: process.pid,
    }),
  );
  await terminal.flush();
  // Nothing is stored, so the process exits without shutting the broker down.
  const cause = await Promise.race(exits);
  if (cause instanceof Error) throw new Failure(cause.message);
}

function brokerOptions(flags: ThrowawayFlags, terminal: Terminal): TestBrokerOptions {
  const { topic: topics = [], port = 0, tls = false, registry = false, user, verbose } = flags;
  const config = parsePairs(flags.override ?? [], "--override: expected key=value");
  // This principal creates the topics and users. With SASL, no client is anonymous.
  if (user) config["super.users"] = `User:ANONYMOUS;${config["super.users"] ?? ""}`;
  return {
    ...{ topics, port, tls, registry, config },
    ...(user && { sasl: { users: parsePairs(user, "--user: expected name=password") } }),
    log(line) {
      if (verbose || line.startsWith("error ")) terminal.remark(line.split("\n"));
    },
  };
}

/** The error omits the value, which may be a password. */
function parsePairs(texts: readonly string[], problem: string): Record<string, string> {
  return Object.fromEntries(
    texts.map((text) => {
      const at = text.indexOf("=");
      if (at < 1) throw new Failure(`Invalid ${problem}`);
      return [text.slice(0, at), text.slice(at + 1)];
    }),
  );
}

function addTopic(text: string, topics: readonly TestTopic[] = []): TestTopic[] {
  const [, name, count] = /^([^:,]+)(?::([1-9]\d*))?$/.exec(text) ?? [];
  if (name === undefined || Number(count) > PARTITIONS_MAX) {
    const expected = `Expected one NAME, or NAME:PARTITIONS with 1 to ${PARTITIONS_MAX} partitions`;
    throw new InvalidArgumentError(expected);
  }
  return [...topics, count === undefined ? { name } : { name, partitions: Number(count) }];
}

function parsePort(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= PORT_MAX) return Number(text);
  throw new InvalidArgumentError(`Expected a port from 0 to ${PORT_MAX}`);
}

async function discard(input: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const _ of input);
}
