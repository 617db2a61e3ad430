// What every command that asks a cluster says when it cannot work: one line, and status 1.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { run } from "./program.ts";
import { COMMANDS } from "./registry.ts";
import { MemoryTerminal } from "./testing/memory_terminal.ts";

const test = suite("failures");

/** Each with what it needs; "FILE" is a list of partitions. */
/** With --json, these also report their failure in a document. */
const PLANNING: readonly (readonly string[])[] = [
  ["apply", "-f", "MANIFEST"],
  ["balance"],
  ["decommission", "1"],
  ["maintenance", "on", "1"],
  ["restore"],
  ["rolling-restart", "--run", "true"],
];
const ASKING: readonly (readonly string[])[] = [
  ...PLANNING,
  ["health", "--can-stop", "1"],
  ["maintenance", "status"],
  ["backup", "create"],
  ["backup", "list"],
  ["mirror", "status"],
  ["migrate", "status"],
  ["tiered", "status"],
  ["tiered", "verify"],
  ["topics", "--list"],
  ["topics", "--describe", "--topic", "t"],
  ["topics", "--create", "--topic", "t"],
  ["produce", "--topic", "t"],
  ["consume", "--topic", "t"],
  ["consume", "--topic", "t", "--group", "g"],
  ["share-consume", "--topic", "t"],
  ["groups", "--list"],
  ["groups", "--describe", "--group", "g"],
  ["configs", "--describe", "--entity-type", "topics", "--entity-name", "t"],
  ["acls", "--list"],
  ["export"],
  ["top"],
  ["client-metrics", "--list"],
  ["delegation-tokens", "--describe"],
  ["log-dirs", "--describe"],
  ["delete-records", "--offset-json-file", "FILE"],
  ["reassign-partitions", "--list"],
  ["leader-election", "--election-type", "preferred", "--all-topic-partitions"],
  ["cluster", "cluster-id"],
  ["features", "describe"],
  ["quorum", "describe", "--status"],
  ["get-offsets", "--topic", "t"],
  ["replicas", "verify"],
  ["api-versions"],
  ["transactions", "list"],
  ["queues", "list"],
  ["topics", "sizes"],
  ["share-groups", "--list"],
  ["streams-groups", "--list"],
  ["streams-application-reset", "--application-id", "a"],
  ["dead-letters", "list", "--topic", "t"],
  ["perf", "produce", "--topic", "t", "--num-records", "3", "--record-size", "3"],
  ["perf", "consume", "--topic", "t", "--num-records", "3", "--hide-header"],
  ["perf", "e2e", "--topic", "t", "--num-records", "3", "--record-size", "3"],
];
const ON_FILES = [
  "certificates",
  "profile",
  "completion",
  "storage",
  "dump-log",
  "metadata-shell",
  "coordinator-partition",
];
/** They are a node, work on files, or tell what is the matter with nodes: that is no failure. */
const NOT_ASKING = ["start", "throwaway", ...ON_FILES, "health", "doctor", "report", "schemas"];

interface Said {
  readonly code: number;
  readonly output: string;
  readonly lines: readonly string[];
}

async function said(args: readonly string[]): Promise<Said> {
  const terminal = new MemoryTerminal("x");
  const code = await run(args, terminal);
  const lines = [...terminal.output.split("\n"), ...terminal.remarks];
  // Counts of what was read, and what is asked for, are told in any case, as Kafka's tools do.
  const { output } = terminal;
  const told = lines.filter((line) => line !== "" && !/^(Processed a total|Calling )/.test(line));
  return { code, output, lines: told };
}

test("every command that asks a cluster is among those that are tried here", () => {
  const tried = new Set([...ASKING.map(([name]) => name), ...NOT_ASKING]);
  assert.equal(COMMANDS.map(({ name }) => name).filter((name) => !tried.has(name)), []);
});

for (const args of ASKING) {
  test(`${args.join(" ")}: nobody is there`, () =>
    inTemporaryDirectory(async (directory) => {
      const file = join(directory, "offsets.json");
      const partitions = [{ topic: "t", partition: 0, offset: 1 }];
      await writeFile(file, JSON.stringify({ partitions, version: 1 }));
      const manifest = join(directory, "cluster.yaml");
      await writeFile(manifest, "topics: []");
      const words = args.map((word) => ({ FILE: file, MANIFEST: manifest })[word] ?? word);
      const server = ["--bootstrap-server", "127.0.0.1:1"];
      const timeout = ["--command-property", "default.api.timeout.ms=50"];
      const isJson = args[0] !== "produce";
      for (const json of isJson ? [[], ["--json"]] : [[]]) {
        const { code, output, lines } = await said([...words, ...server, ...timeout, ...json]);
        assert.is(code, 1);
        const hasDocument = json.length > 0 && PLANNING.includes(args);
        assert.is(lines.length, hasDocument ? 2 : 1, lines.join("\n"));
        assert.match(lines.at(-1) ?? "", /Cannot connect to 127\.0\.0\.1:1: refused$/);
        if (hasDocument) assert.is(JSON.parse(output).status, "failed");
        else if (json.length > 0) assert.is(output, "", "stdout is reserved for JSON");
      }
    }));

  test(`${args.join(" ")}: a flag that there is not`, async () => {
    const { code, lines } = await said([...args, "--no-such-flag"]);
    assert.is(code, 1);
    assert.is(lines.length, 1, lines.join("\n"));
    assert.match(lines[0] ?? "", /unknown option '--no-such-flag'/);
  });
}

test.run();
