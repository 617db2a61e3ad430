// The advice that `migrate status` prints.

import type { MigrationFacts } from "@odradek/operations/migrate/facts";
import { migrationStatus } from "@odradek/operations/migrate/status";
import { factsWith, fileWith, nodeWith } from "@odradek/operations/testing/migration_facts";
import { partitionWith, snapshotWith } from "@odradek/operations/testing/snapshots";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { MemoryTerminal } from "../../testing/memory_terminal.ts";
import { printStatus } from "../migrate.ts";

const test = suite("text of migrate status");

function textWith(fields: Partial<MigrationFacts>): string {
  const nodes = [nodeWith(1, { software: "odradek" }), nodeWith(2), nodeWith(3)];
  const terminal = new MemoryTerminal();
  printStatus(migrationStatus(factsWith({ nodes, ...fields }), "kafka"), terminal);
  return terminal.output;
}

test("it advises a stop only if that is safe, or costs nothing but downtime", () => {
  assert.match(textWith({}), "Next: stop node 1");
  const snapshot = snapshotWith({ partitions: [partitionWith([1], { minInSyncReplicas: 1 })] });
  assert.match(textWith({ snapshot }), /do not stop it yet.*Raise the.*accept this outage, stop/s);
  assert.not.match(textWith({ snapshot, files: [fileWith(9)] }), "stop node 1");
});

test.run();
