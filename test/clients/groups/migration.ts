// Moves running Java groups from the classic protocol to the consumer protocol and back, with
// rolling restarts under load, as docs/operate/consumer_groups.md describes.

import { join } from "node:path";
import { parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { connect } from "@odradek/client";
import { wholeNumber } from "../../harness/command_line.ts";
import { loggedErrors } from "../../harness/health.ts";
import { TEST_REACTORS } from "../../harness/processes.ts";
import { softwareOf } from "../../harness/software.ts";
import { CLASSIC_ASSIGNORS, startJavaMembers } from "./java_members.ts";
import { Journal } from "./journal.ts";
import { expectEqual, type GroupContext, ObservedGroup, protocolOf } from "./observed_group.ts";
import { startSingleNode } from "./single_node.ts";

interface Variant {
  readonly id: string;
  readonly assignor: string;
  readonly isStatic: boolean;
}

const { eager, cooperative } = CLASSIC_ASSIGNORS;
const VARIANTS: readonly Variant[] = [
  { id: "eager", assignor: eager, isStatic: false },
  { id: "cooperative", assignor: cooperative, isStatic: false },
  { id: "eager-static", assignor: eager, isStatic: true },
  { id: "cooperative-static", assignor: cooperative, isStatic: true },
];
const MEMBERS = ["a", "b", "c"];
const PARTITIONS = 6;

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      groups: { type: "string", default: `${VARIANTS.length}` },
      of: { type: "string", default: "ours" },
      reactors: { type: "string", default: TEST_REACTORS },
    },
  });
  await using node = await startSingleNode(softwareOf(values.of), values);
  await using cluster = connect(node.addresses);
  using journal = new Journal(join(node.folder, "journal"));
  await using jvm = await startJavaMembers(node.folder, journal);
  const bootstrap = node.addresses;
  const context = { cluster, bootstrap, journal, startMember: jvm.start, hasCallbacks: true };
  for (const variant of VARIANTS.slice(0, wholeNumber("--groups", values.groups, 1))) {
    try {
      const summary = await migrate(variant, context);
      expectEqual("errors in the node's log", loggedErrors(node), []);
      console.log(`ok   ${variant.id}: ${summary}`);
    } catch (error) {
      console.log(`FAIL ${variant.id}: ${reason(error)}`);
      return 1;
    }
  }
  return 0;
}

async function migrate(variant: Variant, context: GroupContext): Promise<string> {
  const { id, assignor, isStatic } = variant;
  await using group = new ObservedGroup(id, context);
  await group.feed.addTopic(id, PARTITIONS);
  const start = (name: string, protocol: "classic" | "consumer"): void =>
    group.start(name, {
      topic: id,
      ...(isStatic ? { instance: name } : {}),
      ...(protocol === "classic" ? { classic: assignor } : {}),
    });
  for (const name of MEMBERS) start(name, "classic");
  const protocols = [protocolOf(await group.stable())];
  for (const protocol of ["consumer", "classic"] as const) {
    for (const name of MEMBERS) {
      await group.close(name);
      start(name, protocol);
      protocols.push(protocolOf(await group.stable()));
    }
  }
  const expected = ["classic", "mixed", "mixed", "consumer", "mixed", "mixed", "classic"];
  expectEqual("the group after each restart", protocols, expected);
  await group.finish();
  const records = [...group.feed.ends.values()].reduce((sum, end) => sum + end, 0);
  const again = `${group.history.redelivered} redelivered before their commit`;
  return `${protocols.join(", ")}; ${records} records, ${again}`;
}

process.exit(await main());
