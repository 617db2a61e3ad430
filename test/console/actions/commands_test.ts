// Runs every command that the console prints, as it is shown, against a node with users and ACLs.
// Runs in test:full.

import { glob, readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { type Acl, DEAD_LETTER_HEADERS, unwrap } from "@odradek/client";
import { commandLine } from "@odradek/console/server/route";
import { ROUTES } from "@odradek/console/server/routes/mod";
import { COMMANDS, commandText, quoted, splitAtCommands } from "@odradek/operations/commands";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { eventually } from "../../harness/wait.ts";
import { ConsoleClient, PASSWORDS } from "../secured.ts";
import { enterOperatorFolder, runInShell } from "./operator_shell.ts";
import { type SecuredNode, startSecuredNode } from "./secured_node.ts";

const test = suite("the commands that the console prints");
const cleanup = new AsyncDisposableStack();
const PACKAGES = fileURLToPath(new URL("../../../packages/", import.meta.url));
const SUCCESS = /^(?!.*exit \d+\n$)/s;
const GROUP = "it's `a` $group";
const topic = "orders";
const PARTITION = { topic, partition: 0 };
const ENTRY = {
  principal: "User:o'neil",
  operation: "Read",
  resource: { type: "group", name: GROUP },
} as const;
let secured: SecuredNode;
let guest: ConsoleClient;

/**
 * The arguments of each command. A pattern is the cluster's own rejection, for a remedy of a fault
 * that this node does not have.
 */
const REMEDIES: {
  [Name in keyof typeof COMMANDS]: [Parameters<(typeof COMMANDS)[Name]>, RegExp?];
} = {
  doctor: [[]],
  health: [[]],
  createTopic: [["-new"]],
  produce: [[topic]],
  subscribeToMetrics: [[]],
  allow: [[ENTRY]],
  allowProducer: [["User:a", topic]],
  allowConsumer: [["User:a", topic]],
  removeDeny: [[{ ...ENTRY, host: "192.0.2.1", isPrefixed: true }]],
  explainAccess: [[ENTRY]],
  setPassword: [["o'neil", "SCRAM-SHA-512"]],
  describeQuotas: [[]],
  setClusterConfig: [["log.cleanup.policy", "delete,compact"]],
  deleteClusterConfig: [["log.cleanup.policy"]],
  deleteBrokerConfig: [["1", "log.retention.ms"]],
  setTopicConfig: [[topic, "min.insync.replicas", 1]],
  setReplicationFactor: [["orders|jobs\\.dead", 1]],
  electUnclean: [[PARTITION]],
  planElections: [[]],
  unregister: [[7], /7/],
  describeQueue: [[GROUP], /share group/],
  abortTransaction: [[PARTITION, 0], /transaction/],
  terminateTransaction: [["checkout"]],
  createBackup: [[], /backup/i],
  listBackups: [[], /backup/i],
  mirrorStatus: [["old"], /old/],
};

/** The input of each route with a plan, in an order in which their commands can run. */
const PLANS: Readonly<Record<string, readonly [input: object, rejection?: RegExp]>> = {
  "acls.planPreset": [{ principal: "User:app", readTopics: ["ord*"], groups: [GROUP] }],
  "deadLetters.plan": [{ topic: "jobs.dead" }],
  "groups.planReset": [{ groupId: GROUP, to: "latest" }],
  "groups.planDeletion": [{ groupId: GROUP }],
  "records.planDeletion": [{ topic, before: "end" }],
  "topics.planDeletion": [{ topic: "jobs.dead" }],
  "transactions.planAbort": [{ transactionalId: "checkout" }],
  "schemas.planVersion": [
    { subject: "orders-value", schemaType: "AVRO", schema: '"long"', references: [] },
  ],
  "schemas.planCompatibility": [{ subject: "orders-value", level: "FULL" }],
  "brokers.planBalance": [{ throttle: 10 }],
  "brokers.planCancelMoves": [{}],
  "brokers.planMaintenance": [{ id: 1, isOn: false }],
  "brokers.planDecommission": [{ id: 1 }, /only|last/],
  "brokers.planCancelDecommission": [{ id: 1 }],
};

async function bodyOf(client: ConsoleClient, route: string, input: object) {
  return JSON.parse((await client.post(route, input)).body.toString());
}

/** Returns a description of the failure, if there is one. */
async function failureOf(command: string, expected = SUCCESS): Promise<string[]> {
  const output = await runInShell(command);
  const isRejected = /^error:|authenticat|not authorized|--command-config|--registry-config/m.test(
    output,
  );
  return expected.test(output) && !(isRejected && !SUCCESS.test(output))
    ? []
    : [`${command}\n${output}`];
}

async function addAcls(...acls: readonly Partial<Acl>[]): Promise<void> {
  const common = {
    principal: "User:guest",
    permission: "allow",
    operation: "read",
    resourceType: "topic",
    resourceName: topic,
  } as const;
  (await secured.cluster.admin.createAcls(acls.map((acl) => ({ ...common, ...acl })))).forEach(
    unwrap,
  );
}

test.before(async () => {
  secured = await startSecuredNode(cleanup, ["transaction.state.log.num.partitions=1"]);
  await enterOperatorFolder(cleanup);
  guest = await ConsoleClient.signedIn(secured.api.url, "guest", PASSWORDS.guest);
  await secured.createTopic(topic, [{ partition: 0, value: "x" }]);
  const headers = [
    { key: DEAD_LETTER_HEADERS.topic, value: topic },
    { key: DEAD_LETTER_HEADERS.partition, value: "0" },
  ];
  await secured.createTopic("jobs.dead", [{ value: "again", headers }]);
  await secured.cluster.admin.alterGroupOffsets(GROUP, [{ ...PARTITION, offset: 0 }]);
  await using producer = secured.cluster.producer({ transactionalId: "checkout" });
  await producer.transaction((transaction) => transaction.send({ topic, value: "y" }));
});

test.after(() => cleanup.disposeAsync());

test("a denial prints the change that ends it", async () => {
  const source = { ...PARTITION, offset: 0 };
  const deny = { permission: "deny", resourceName: "ord", patternType: "prefixed" } as const;
  for (const [acls, route, input, remedy] of [
    [[], "records.get", source, /acls add .* Read --topic orders /],
    [
      [],
      "records.republish",
      { topic, source, isConfirmed: true },
      /^[^\n]* Write --topic orders [^\n]*$/,
    ],
    [[deny], "records.get", source, /^odradek acls remove --deny-principal User:guest /],
    [[{ ...deny, principal: "User:*", operation: "describe" }], "records.get", source, /Describe/],
  ] as const) {
    await addAcls(...acls);
    let command = "";
    await eventually(async () => {
      command = (await bodyOf(guest, route, input)).grants?.join("\n") ?? "";
      assert.match(command, remedy);
    });
    assert.equal(await failureOf(command), []);
    await eventually(async () => assert.is((await guest.post(route, input)).status, 200));
  }
});

test("an obstacle names the user, and a Deny is removed", async () => {
  const obstacles = async (): Promise<string[]> =>
    (await bodyOf(guest, "records.planDeletion", { topic, before: "end" })).obstacles;
  await addAcls({ permission: "deny", operation: "delete" });
  for (const remedy of [
    /acls remove --deny-principal User:guest/,
    /--allow-principal User:guest/,
  ]) {
    await eventually(async () => assert.match((await obstacles()).join(), remedy));
    assert.equal(await failureOf(splitAtCommands((await obstacles()).join())[1] ?? ""), []);
  }
  await eventually(async () => assert.equal(await obstacles(), []));
  const created = {
    permission: "allow",
    operation: "all",
    resourceName: "jobs.dead-resent",
  } as const;
  await addAcls(
    { resourceName: "jobs.dead" },
    { ...created, resourceType: "group" },
    { permission: "deny", operation: "write" },
  );
  await eventually(async () => {
    const resend = await bodyOf(guest, "deadLetters.plan", { topic: "jobs.dead" });
    assert.match(
      `${resend.obstacles}`,
      /lack the Write .*odradek acls remove .* Write --topic orders/,
    );
  });
});

test("every remedy runs with the console's connection flags", async () => {
  const { commands } = await bodyOf(secured.api, "session.get", {});
  const connectionFlags = commands.subscribeToMetrics.split(" ").slice(-4);
  const failures = await failureOf(commands.produce.replace("TOPIC", topic));
  for (const [name, [parameters, expected]] of Object.entries(REMEDIES)) {
    const words = Reflect.apply(COMMANDS[name as keyof typeof COMMANDS], undefined, parameters);
    assert.equal(splitAtCommands(`Run ${quoted(words)}.`), ["Run ", commandText(words), "."]);
    if (name === "produce") continue;
    failures.push(...(await failureOf(commandLine({ connectionFlags }, words), expected)));
  }
  assert.is(failures.join("\n"), "");
});

test("the command of every plan runs", async () => {
  const planning = Object.keys(ROUTES).filter(
    (name) => /\.plan/.test(name) && name !== "changes.plan",
  );
  assert.equal(Object.keys(PLANS).sort(), planning.sort());
  const failures: string[] = [];
  for (const [route, [input, expected]] of Object.entries(PLANS)) {
    const { command, message } = await bodyOf(secured.api, route, input);
    failures.push(...(command ? await failureOf(command, expected) : [`${route}: ${message}`]));
  }
  assert.is(failures.join("\n"), "");
});

test("the console and the health rules spell out no other command", async () => {
  const patterns = [
    "console/{server,web}/**/*.ts",
    "operations/{assessment,acls,health,snapshot}/**/*.ts",
  ];
  const spelled: string[] = [];
  for await (const path of glob(patterns, {
    cwd: PACKAGES,
    exclude: ["**/*_test.ts", "**/testing/**"],
  })) {
    const lines = (await readFile(PACKAGES + path, "utf8")).split("\n");
    const code = lines.filter((line) => !/^\s*(\/\/|\/?\*)/.test(line));
    spelled.push(
      ...code.filter((line) => /\\`odradek |"[^"]*`odradek |odradek [a-z][a-z -]* --/.test(line)),
    );
  }
  // The node on which these run has no connection to the cluster.
  assert.equal(
    spelled.filter((line) => !line.includes("report --offline")),
    [],
  );
});

test.run();
