// No command or console route reports health or success that it could not verify. The rows of
// outage_matrix.ts run on a secured cluster: first healthy, then in each outage.
// Runs in test:full, for about 180 s.
// Runs nightly.

import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createConnection, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { topologyOf } from "@odradek/broker/testing/groups/streams_bench";
import { VerbCommand } from "@odradek/cli/grammar/verbs";
import { run } from "@odradek/cli/program";
import { COMMANDS } from "@odradek/cli/registry";
import { leaves } from "@odradek/cli/testing/leaves";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { connect, unwrap } from "@odradek/client";
import { ROUTES } from "@odradek/console/server/routes/mod";
import { ProcessWatch } from "@odradek/operations/restart/process_watch";
import { Command } from "commander";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { CLUSTER_ID } from "../harness/layout.ts";
import { freePort, LOOPBACK } from "../harness/ports.ts";
import { USERS } from "../harness/security.ts";
import { eventually, until } from "../harness/wait.ts";
import { StreamsMember } from "../integration/group_tools/members.ts";
import {
  COMMAND_ROWS,
  NEVER_PASS,
  OTHER_COMMANDS,
  OTHER_ROUTES,
  OUTAGES,
  ROUTE_ROWS,
} from "./outage_matrix.ts";
import { ConsoleClient, consoleUrlOf } from "./secured.ts";

const test = suite("outages");

const [CONTROLLER, SERVING, FAILING] = [1, 2, 3];
/** How text and JSON show an outage, or that something is unknown. */
const SHOWN = new RegExp(
  [
    "does not respond|(No|reach an) active controller|may not describe|not checked|fenced|is down",
    'Leader: none|"unknown":\\[\\{|"(offline|unknownPartitions)":[1-9]|"lag":null',
    '"(health|role)":"(offline|unknown)"|unknown number of records|is unknown without',
  ].join("|"),
);

const NAMES_QUORUM = /active controller/;

/** The replicas of partition 0 of each topic. */
const PLANS = {
  "unchanged": { solo: [3] },
  "onto-3": { solo: [3], pair: [3] },
  "off-3": { pair: [4, 2] },
  "stuck": { solo: [2] },
};

type User = keyof typeof USERS;

interface Outcome {
  readonly hasFailed: boolean;
  readonly text: string;
}

let nodes: TestCluster;
/** Makes each run of a command a real change. */
let runCount = 0;

function planFlags(name: keyof typeof PLANS): string[] {
  return ["--reassignment-json-file", join(nodes.folder, `${name}.json`)];
}

async function command(user: User, line: string, { acts = false } = {}): Promise<Outcome> {
  const values: Record<string, string | string[]> = {
    FOLDER: nodes.folder,
    MANIFEST: join(nodes.folder, "topics.yaml"),
    DRIFT: join(nodes.folder, "drift.yaml"),
    PLAN: planFlags(acts ? "onto-3" : "unchanged"),
    RETENTION: `retention.ms=${86_400_000 - ++runCount}`,
    NEW_USER: `User:user-${runCount}`,
    EXECUTE: acts ? "--execute" : [],
    FACTOR: acts ? "1" : "2",
  };
  const words = line.split(" ").flatMap((word) => values[word] ?? word);
  words.push("--bootstrap-server", nodes.addressOf(SERVING, "SASL_PLAINTEXT"));
  words.push("--command-config", join(nodes.folder, `${user}.client`));
  if (words[0] === "migrate") {
    words.push("--bootstrap-controller", nodes.controllerAddresses);
    words.push("--controller-config", join(nodes.folder, "controller.client"));
  }
  const terminal = new MemoryTerminal();
  const hasFailed = (await run(words, terminal)) !== 0;
  const text = terminal.output + terminal.remarks.join("\n");
  const [, report] = /odradek report show (\S+)$/.exec(text) ?? [];
  if (report === undefined) return { hasFailed, text };
  const findings = new MemoryTerminal();
  await run(["report", "show", report], findings);
  return { hasFailed, text: findings.output };
}

async function route(client: ConsoleClient, name: string, input: unknown): Promise<Outcome> {
  const { status, body } = await client.post(name, input);
  const text = body.toString();
  assert.ok([200, 403, 422, 503].includes(status), `${name}: ${status} ${text}`);
  const { obstacles = [], planId } = JSON.parse(text);
  return { hasFailed: status !== 200 || (obstacles.length > 0 && planId === null), text };
}

/** A new session has cached nothing from before an outage. */
async function signIn(user: User): Promise<ConsoleClient & AsyncDisposable> {
  const url = consoleUrlOf(nodes.outputOf(SERVING));
  const client = await eventually(() => ConsoleClient.signedIn(url, user, USERS[user]));
  const close = async () => void (await client.post("session.close", {}));
  return Object.assign(client, { [Symbol.asyncDispose]: close });
}

function cellsOf(user: User, client: ConsoleClient, writer = client) {
  return [
    ...Object.entries(COMMAND_ROWS).map(([name, row]) => {
      return { name, row, attempt: (acts: boolean) => command(user, name, { acts }) };
    }),
    ...Object.entries(ROUTE_ROWS).map(([name, [input, row]]) => {
      const session = ROUTES[name as keyof typeof ROUTES].change ? writer : client;
      return { name, row, attempt: () => route(session, name, input) };
    }),
  ];
}

/** Each row has one attempt: a slow machine can cause a failure, but no false success. */
async function expectReported(outage: (typeof OUTAGES)[number], user: User = "admin") {
  await using client = await signIn(user);
  // A change that waits for a controller blocks the connection of its session.
  await using writer = await signIn(user);
  const wrong = await Promise.all(
    cellsOf(user, client, writer).map(async ({ name, row, attempt }) => {
      const expected = row[OUTAGES.indexOf(outage)];
      if (expected === "-") return [];
      const { hasFailed, text } = await attempt(expected === "fails");
      const needsCause = outage === "lost quorum" && expected === "fails";
      // On a slow machine, the search for the cause can time out too.
      if (needsCause && hasFailed && !NAMES_QUORUM.test(text)) {
        await eventually(async () => assert.match((await attempt(true)).text, NAMES_QUORUM, name));
      }
      const isReported = hasFailed || (expected === "flags" && SHOWN.test(text));
      return isReported && !text.includes("Restarting node") ? [] : [`${name}: ${text}`];
    }),
  );
  assert.equal(wrong.flat(), []);
}

/** Retries, because a slow machine looks like an outage. */
function expectOutput(user: User, line: string, [hasFailed, pattern]: [boolean, RegExp | string]) {
  return eventually(async () => {
    const outcome = await command(user, line);
    assert.is(outcome.hasFailed, hasFailed, outcome.text);
    assert.match(outcome.text, pattern);
  });
}

async function writeFiles(): Promise<void> {
  const timeout = "default.api.timeout.ms=8000";
  await writeFile(join(nodes.folder, "controller.client"), timeout);
  await writeFile(join(nodes.folder, "topics.yaml"), "topics: [{name: pair}, {name: solo}]");
  await writeFile(
    join(nodes.folder, "drift.yaml"),
    "topics: [{name: pair, config: {flush.ms: 9}}]",
  );
  for (const [name, plan] of Object.entries(PLANS)) {
    const partitions = Object.entries(plan).map(([topic, replicas]) => {
      return { topic, partition: 0, replicas };
    });
    await writeFile(join(nodes.folder, `${name}.json`), JSON.stringify({ partitions }));
  }
  for (const [user, password] of Object.entries(USERS)) {
    const lines = [
      ...[timeout, "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN"],
      "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required " +
        `username="${user}" password="${password}";`,
    ];
    await writeFile(join(nodes.folder, `${user}.client`), lines.join("\n"));
  }
}

test.before(async () => {
  nodes = await startCluster({
    nodes: [{ role: "controller" }, { role: "broker" }, { role: "broker" }, { role: "broker" }],
    isSecure: true,
    // A frozen broker stays unfenced and in sync, so that the metadata looks healthy.
    config: [
      ...["broker.session.timeout.ms=3600000", "replica.lag.time.max.ms=3600000"],
      ...["offsets.topic.num.partitions=1", "offsets.topic.replication.factor=2"],
      ...["min.insync.replicas=1", "odradek.reactors=1"],
    ],
    configOf: (id) =>
      id === SERVING
        ? [
            "odradek.console.listener=127.0.0.1:0",
            "odradek.console.security.listener=SASL_PLAINTEXT",
          ]
        : [],
  });
  await writeFiles();
  const create = "topics --create --if-not-exists --topic";
  // alice administers the cluster, but cannot see "solo". bob is an application.
  for (const line of [
    `${create} solo --replica-assignment 3`,
    `${create} pair --replica-assignment 4:3,3:4`,
    `${create} app-store-changelog --replica-assignment 2`,
    `${create} spare --replica-assignment 2,2`,
    "acls --add --allow-principal User:alice --operation All --cluster --topic spare --group *",
    "acls --add --allow-principal User:alice --operation All --topic pair",
    "acls --add --allow-principal User:bob --consumer --topic spare --group partial",
  ]) {
    await expectOutput("admin", line, [false, /^/]);
  }
  await using cluster = connect(nodes.addresses, { onWarning: () => undefined });
  await eventually(async () => {
    const offsets = [{ topic: "solo", partition: 0, offset: 0 }];
    (await cluster.admin.alterGroupOffsets("g", offsets)).forEach(unwrap);
  });
  const member = new StreamsMember(cluster, "app", "member");
  await member.heartbeat({ topology: topologyOf({ 0: { sourceTopics: ["pair"] } }) });
  await member.commit([0, 1].map((partition) => ({ topic: "pair", partition, offset: 0 })));
  await member.leave();
});

test.after(() => nodes[Symbol.asyncDispose]());

test("every command and route has a row, or a reason for having none", async () => {
  const [rows, others] = [Object.keys(COMMAND_ROWS), Object.values(OTHER_COMMANDS).flat()];
  for (const entry of COMMANDS.filter(({ name }) => !others.includes(name))) {
    const program = new Command(entry.name);
    (await entry.load()).describe(program, new MemoryTerminal());
    for (const [name, command] of leaves(program, entry.name)) {
      // The rows are by command where verbs stand for Kafka's action flags.
      if (command instanceof VerbCommand) continue;
      const hasRow = rows.some((line) => `${line} `.startsWith(`${name} `));
      assert.ok(hasRow || others.includes(name), `Add "${name}" to outage_matrix.ts`);
    }
  }
  const routes = [...Object.keys(ROUTE_ROWS), ...Object.values(OTHER_ROUTES).flat()];
  assert.equal(routes.sort(), Object.keys(ROUTES).sort());
});

test("a healthy cluster passes every row", async () => {
  await using client = await signIn("admin");
  await using writer = await signIn("admin");
  const all = cellsOf("admin", client, writer).filter(({ name }) => !NEVER_PASS.test(name));
  // test/report/ has the report of a healthy cluster.
  let passed = Object.keys(COMMAND_ROWS).filter((name) => name.startsWith("report "));
  await eventually(async () => {
    const cells = all.filter(({ name }) => !passed.includes(name));
    const outcomes = await Promise.all(
      cells.map(async ({ name, attempt }) => ({ name, ...(await attempt(false)) })),
    );
    const wrong = outcomes.filter(({ hasFailed, text }) => hasFailed || SHOWN.test(text));
    passed = [...passed, ...outcomes.filter((one) => !wrong.includes(one)).map(({ name }) => name)];
    assert.equal(wrong, []);
  });
});

test("a limited user's overview causes no denial, and shows unread partitions", async () => {
  await using cluster = connect(nodes.addresses, { onWarning: () => undefined });
  await cluster.producer().send({ topic: "spare", partition: 1, value: "unread" });
  await cluster.admin.alterGroupOffsets("partial", [{ topic: "spare", partition: 0, offset: 0 }]);
  for (const user of ["alice", "bob"] as const) {
    await using client = await signIn(user);
    for (const panel of ["findings", "history", "quorum"]) {
      await client.post(`overview.${panel}`, panel === "history" ? { minutes: 5 } : {});
    }
    await eventually(async () => {
      assert.ok((await client.call("overview.summary", {})).rates);
      const { lag, isComplete } = await client.call("groups.describe", { groupId: "partial" });
      const { total } = await client.call("groups.offsets", { groupId: "partial" });
      assert.equal([lag, isComplete, total], [0, false, 2]);
    });
  }
  assert.equal(
    nodes.ids.flatMap((id) => nodes.outputOf(id).match(/.* is Denied .*/g) ?? []),
    [],
  );
});

test("doctor tells a missing permission from a fault", async () => {
  await expectOutput("bob", "doctor --topic spare", [
    false,
    /controllers: not checked.*spare: ok/s,
  ]);
  await expectOutput("bob", "doctor --topic solo", [true, "solo: this user lacks the Describe"]);
});

test("doctor warns of an exemption from the guards", async () => {
  const alter = "configs --alter --broker-defaults";
  await expectOutput("admin", `${alter} --add-config odradek.guards.exempt=old`, [false, /^/]);
  await expectOutput("admin", "doctor", [false, /guards: warning: .* old\n.*--delete-config/]);
  await expectOutput("admin", `${alter} --delete-config odradek.guards.exempt`, [false, /^/]);
  await expectOutput("admin", "doctor", [false, /^(?!.*guards: ).*\npartitions: /s]);
});

test("a broker name that is not an id is not mistaken for an outage", async () => {
  await using client = await signIn("admin");
  const input = { type: "broker", name: "all", key: "log.cleaner.threads", value: "2" };
  for (const name of ["configs.list", "configs.alter"]) {
    assert.match((await route(client, name, input)).text, "Invalid broker id");
  }
  await expectOutput("admin", "configs --describe --broker all", [true, 'Invalid broker id "all"']);
});

test("a connection that a load balancer closes is not a restart", async () => {
  const clients: Socket[] = [];
  await using balancer = createServer((client) => {
    const broker = createConnection(nodes.portOf(SERVING), LOOPBACK);
    for (const socket of [client, broker]) socket.on("error", () => client.destroy());
    client.on("close", () => broker.destroy());
    clients.push(client.pipe(broker).pipe(client));
  });
  const address = { host: LOOPBACK, port: await freePort() };
  await once(balancer.listen(address), "listening");
  await using cluster = connect(nodes.addresses);
  using watch = await eventually(() => ProcessWatch.open(cluster, address, undefined));
  for (const client of clients.splice(0)) client.destroy();
  await until("the start time was read again", () => watch.hasExited || clients[1]?.closed);
  assert.not.ok(watch.hasExited);
});

test("a hidden topic", async () => {
  await expectReported("hidden topic", "alice");
  await expectOutput("alice", "decommission 4", [
    true,
    /may not describe \d+ topics\..* Use --allow-unknown/,
  ]);
  await expectOutput("alice", "health --can-stop 4 --allow-unknown", [
    false,
    /^(?!.*solo).*Warning: .*may not describe \d+ topics/s,
  ]);
  await expectOutput("alice", "decommission 4 --allow-unknown", [false, `Cluster: ${CLUSTER_ID}`]);
  const deny = "--deny-principal User:alice --operation AlterConfigs --operation DescribeConfigs";
  await expectOutput("admin", `acls --add ${deny} --topic pair`, [false, "DENY"]);
  for (const id of nodes.brokers) {
    await using cluster = connect(nodes.addressOf(id));
    await until(async () => (await cluster.admin.describeAcls({ permission: "deny" })).length > 1);
  }
  await expectOutput("alice", "health --can-stop 4", [true, "may not read min.insync.replicas"]);
  const denied = /lack the AlterConfigs permission on 1 topic \(pair\).*Nothing was changed/s;
  await expectOutput("alice", "decommission 4 --allow-unknown --execute", [true, denied]);
});

/** The new replica cannot copy from the frozen leader, so the move stays in progress. */
async function moveAndCancel(): Promise<void> {
  const plan = planFlags("stuck").join(" ");
  for (const action of ["--execute --additional", "--cancel"]) {
    const line = `reassign-partitions ${action} ${plan}`;
    await expectOutput("admin", line, [true, /Broker 3 does not respond.* Use --allow-unknown/]);
    await expectOutput("admin", `${line} --allow-unknown`, [false, "Warning: Broker 3"]);
  }
}

async function expectPartialGroups(): Promise<void> {
  await using client = await signIn("admin");
  const { unknown } = await eventually(() => client.call("groups.list", {}));
  assert.match(JSON.stringify(unknown), /The groups of .*3.* could not be listed/);
}

test("a frozen node", async () => {
  nodes.signal(FAILING, "SIGSTOP");
  await expectReported("frozen node")
    .then(() => Promise.all([moveAndCancel(), expectPartialGroups()]))
    .finally(() => nodes.signal(FAILING, "SIGCONT"));
  await expectOutput("admin", "topics --describe --topic pair", [
    false,
    /Replicas: 4,3.*Replicas: 3,4/s,
  ]);
});

test("a lost quorum", async () => {
  nodes.signal(CONTROLLER, "SIGSTOP");
  await expectReported("lost quorum").finally(() => nodes.signal(CONTROLLER, "SIGCONT"));
  // No deletion was waiting for the controller.
  await expectOutput("admin", "health --can-stop 4", [false, "can stop"]);
  await expectOutput("admin", "topics --list", [false, "spare"]);
});

test("a dead node", async () => {
  await nodes.stop(FAILING);
  for (const id of [SERVING, 4]) {
    await until(`broker ${id} knows of the fencing`, async () => {
      await using cluster = connect(nodes.addressOf(id));
      return (await cluster.admin.describeCluster()).nodes.length === 2;
    });
  }
  await expectReported("dead node");
  const move = `--execute --additional --throttle 1000000 --wait ${planFlags("off-3").join(" ")}`;
  await expectOutput("admin", `reassign-partitions ${move}`, [false, "pair-0 is completed"]);
  await expectOutput("alice", "cluster unregister --id 3", [true, "--allow-unknown"]);
  await until(async () => {
    await command("alice", "cluster unregister --id 3 --allow-unknown");
    return !(await command("admin", "doctor")).text.includes("node 3 at");
  });
  await expectOutput("admin", "doctor", [
    true,
    "partitions: 1 partition (solo-0) without a leader",
  ]);
});

test.run();
