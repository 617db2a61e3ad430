// Every array of every API that a node process advertises, at its limit and above it.
// Runs in test:full.
// Runs alone, as a load test.

import { requiring } from "@odradek/base/testing/requirements";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { DescribeGroups } from "@odradek/protocol/messages/describe_groups";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { arraysOf, type Filling, type RequestArray, requestWith } from "./arrays.ts";
import { type ListenerRole, MeasuredNode } from "./measured_node.ts";

const test = suite("long arrays on a node");
const onLinux = requiring(test, process.platform === "linux", "Linux");

const GROWTH_MB_MAX = 256;
/** Limits of CPU time, which depends less on the machine's load than elapsed time. */
const REJECTION_MS_MAX = 1000;
const RESPONSE_MS_MAX = 10_000;

interface Case extends Partial<Filling> {
  readonly array: RequestArray;
  readonly role: ListenerRole;
  readonly connections?: number;
}

async function problemsOf(node: MeasuredNode, one: Case): Promise<string[]> {
  const { array, role, connections = 1, count = array.limit, isRepeated = false } = one;
  await node.populate();
  const request = requestWith(array, { ...one, count, isRepeated, topicId: node.topicId });
  const cost = await node.measure(role, new Array(connections).fill(request));
  const isExcess = count > array.limit;
  const cpuMsMax = connections * (isExcess ? REJECTION_MS_MAX : RESPONSE_MS_MAX);
  const problems = [
    cost.responseBytes.some((bytes) => (bytes === undefined) !== isExcess) && "wrong outcome",
    cost.growthMb > GROWTH_MB_MAX && `${cost.growthMb} MB`,
    cost.cpuMs > cpuMsMax && `${cost.cpuMs} ms`,
    !(await node.isRegistered()) && "the broker is fenced",
  ];
  const name = `${role} ${array.name}, ${count} ${isRepeated ? "equal" : "distinct"} elements`;
  return problems.flatMap((problem) => (problem === false ? [] : `${name}: ${problem}`));
}

/** Runs cases on a new node. `casesOf` gets each array of both listeners. */
async function run(casesOf: (arrays: readonly Case[]) => readonly Case[]): Promise<string[]> {
  const node = await MeasuredNode.start();
  try {
    const arrays: Case[] = [];
    for (const role of ["broker", "controller"] as const) {
      for (const array of await node.arrays(role)) arrays.push({ array, role });
    }
    assert.ok(arrays.length > 200, `${arrays.length} arrays`);
    const problems: string[] = [];
    for (const one of casesOf(arrays)) problems.push(...(await problemsOf(node, one)));
    if (node.retainedMb > GROWTH_MB_MAX) problems.push(`${node.retainedMb} MB are retained`);
    return [...problems, ...(node.process.output().match(/.*(Bug in|\bfenc(ed|ing)).*/gi) ?? [])];
  } finally {
    await node.stop();
  }
}

function variantsOf(one: Case, all: readonly Case[]): Case[] {
  const { name, api, path, limit } = one.array;
  const excess = { ...one, isRepeated: true, count: limit + 1 };
  // The broker's case has run the same code, or has reached the controller in an Envelope.
  const isCovered = all.find(({ array }) => array.name === name) !== one && api.name !== "Fetch";
  if (isCovered) return [excess];
  // Repeating an outer element repeats the inner ones too.
  return path.length === 1 ? [one, { ...one, isRepeated: true }, excess] : [one, excess];
}

onLinux("each array is served at its limit, and rejected above it", async () => {
  const half = (parity: number) => (all: readonly Case[]) =>
    all.flatMap((one, i) => (i % 2 === parity ? variantsOf(one, all) : []));
  const problems = await Promise.all([run(half(0)), run(half(1))]);
  assert.equal(problems.flat(), []);
});

onLinux("concurrent requests and large results stay within the same memory", async () => {
  const role = "broker";
  const ofGroups = { resourceType: 32, includeSynonyms: true, includeDocumentation: true };
  const problems = await run(() => [
    { role, array: arraysOf(DescribeGroups)[0] as RequestArray, connections: 4 },
    { role, array: arraysOf(DescribeConfigs)[0] as RequestArray, values: ofGroups },
  ]);
  assert.equal(problems, []);
});

test.run();
