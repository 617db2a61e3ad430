// What a queue creates and verifies before it takes a job, on the embedded broker.

import { type Acl, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../harness/wait.ts";
import { errorOf, GROUP, JOBS, QueueBench } from "./queue_bench.ts";

const test = suite("queue setup");

const DELAYED = "queue.workers.delayed";
const DUE = "queue.workers.due";
const AUTHORIZER = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "allow.everyone.if.no.acl.found": true,
};

async function groupConfigs({ kafka }: QueueBench): Promise<string[]> {
  const group = { type: "group", name: GROUP } as const;
  const entries = unwrap((await kafka.admin.describeConfigs([group])).get(group));
  const own = entries.filter(({ source }) => source === 8);
  return own.map(({ name, value }) => `${name}=${value}`).sort();
}

test("a new queue reads all committed records, and has the broker write dead letters", async () => {
  await using b = await QueueBench.start();
  await b.worker().call(0);
  assert.equal(await groupConfigs(b), [
    "errors.deadletterqueue.copy.record.enable=true",
    "errors.deadletterqueue.topic.name=dlq.workers",
    "share.auto.offset.reset=earliest",
    "share.isolation.level=read_committed",
  ]);
});

test("the group's own isolation level stays, and the option leaves it unset", async () => {
  const key = "share.isolation.level";
  await using own = await QueueBench.start({ group: { [key]: "read_uncommitted" } });
  await own.worker().call(0);
  assert.ok((await groupConfigs(own)).includes(`${key}=read_uncommitted`));
  await using unset = await QueueBench.start();
  await unset.worker({}, { isolationLevel: "group" }).call(0);
  assert.not.match((await groupConfigs(unset)).join(), key);
});

test("a group that starts at the latest record skips no job that is due", async () => {
  await using b = await QueueBench.start({ group: { "share.auto.offset.reset": "latest" } });
  const scheduler = b.kafka.queue(GROUP);
  const scheduling = scheduler.schedule();
  await until(() => scheduler.health === "reading");
  // A worker in another language passes a job on like this.
  const headers = [{ key: "odradek.job.topic", value: JOBS.name }];
  const job = { topic: DELAYED, partition: 0, value: "later", headers, delayMs: 100 };
  await b.kafka.producer().send(job);
  await b.broker.records("queue.workers.due", { count: 1, timeoutMs: 30_000 });
  await Promise.all([scheduler.close(), scheduling]);
  await b.worker().call(0);
});

const DENIALS: [Pick<Acl, "resourceType" | "resourceName" | "operation">, string][] = [
  [
    { resourceType: "group", resourceName: GROUP, operation: "describe-configs" },
    "DESCRIBE_CONFIGS",
  ],
  [{ resourceType: "group", resourceName: GROUP, operation: "alter-configs" }, "ALTER_CONFIGS"],
  [
    { resourceType: "topic", resourceName: "dlq.workers", operation: "write" },
    'WRITE on topic "dlq',
  ],
  [{ resourceType: "topic", resourceName: DELAYED, operation: "delete" }, 'DELETE on topic "queue'],
  [{ resourceType: "topic", resourceName: DUE, operation: "delete" }, `DELETE on topic "${DUE}"`],
  [
    { resourceType: "topic", resourceName: DELAYED, operation: "describe-configs" },
    `DESCRIBE_CONFIGS on topic "${DELAYED}"`,
  ],
  [
    { resourceType: "group", resourceName: "queue.workers.scheduler", operation: "describe" },
    'READ on group "queue.workers.scheduler"',
  ],
];

for (const [acl, permission] of DENIALS) {
  test(`a worker without ${acl.operation} on ${acl.resourceName} takes no job`, async () => {
    await using b = await QueueBench.start({ config: AUTHORIZER });
    await b.kafka.admin.createAcls([
      { ...acl, principal: "User:*", operation: "all", permission: "allow" },
      { ...acl, principal: "User:*", permission: "deny" },
    ]);
    const { message } = await errorOf(b.worker().running);
    assert.match(message, /^Cannot run queue "workers": /);
    assert.match(message, `the user needs ${permission}`);
    assert.is(b.counted("requests", "ShareFetch"), 0);
  });
}

test("the permissions of the manual suffice for a retry and a dead letter", async () => {
  await using b = await QueueBench.start({ config: AUTHORIZER });
  const needs = [
    ["topic", DELAYED, ["create", "read", "write", "delete", "describe-configs"]],
    ["topic", DUE, ["create", "read", "write", "delete", "describe-configs"]],
    ["topic", "dlq.workers", ["create", "write"]],
    ["group", GROUP, ["read", "describe-configs", "alter-configs"]],
    ["group", "queue.workers.scheduler", ["read"]],
  ] as const;
  const allow = { principal: "User:*", permission: "allow" } as const;
  await b.kafka.admin.createAcls(
    needs.flatMap(([resourceType, resourceName, operations]) =>
      operations.map((operation) => ({ ...allow, resourceType, resourceName, operation })),
    ),
  );
  const worker = b.worker({ retry: { maxAttempts: 2 } });
  for (const index of [0, 1]) (await worker.call(index)).reject(new Error("on purpose"));
  await until(() => worker.acknowledged.includes("0 reject"));
  assert.ok((await groupConfigs(b)).includes("errors.deadletterqueue.topic.name=dlq.workers"));
});

test("a delay topic that cannot keep jobs is an error", async () => {
  for (const [partitions, expected] of [
    [1, /has 1 partitions, and a queue needs 16/],
    [16, /can delete delayed jobs: set retention.ms=-1/],
  ] as const) {
    await using b = await QueueBench.start();
    const configs = { "retention.ms": "1000" };
    await b.kafka.admin.createTopics([{ name: DELAYED, partitions, configs }]);
    assert.match((await errorOf(b.worker().running)).message, expected);
  }
});

test("an invalid time makes a dead letter, and a producer cannot forge a job's state", async () => {
  await using b = await QueueBench.start({ records: 0 });
  const seconds = `${Math.round(Date.now() / 1000) + 60}`;
  const invalid = ["tomorrow", seconds, "", `${Date.now() + 400 * 86_400_000}`];
  const forged = [
    { key: "odradek.deliver.at", value: `${Date.now()}` },
    { key: "odradek.job.failures", value: "9" },
    { key: "odradek.job.offset", value: "77" },
  ];
  await b.kafka
    .producer()
    .sendAll(JOBS, [
      ...invalid.map((value) => ({ value, headers: [{ key: "odradek.deliver.at", value }] })),
      { value: "forged", headers: forged },
    ]);
  const { offset, context } = await b.worker().call(0);
  assert.equal([offset, context.failures], [4, 0]);
  const letters = await b.broker.records("dlq.workers", { count: 4, timeoutMs: 30_000 });
  assert.equal(letters.map(({ value }) => value).sort(), invalid.toSorted());
  assert.match(`${letters[0]?.headers["__dlq.errors.message"]}`, "expected decimal milliseconds");
});

test("a due topic that would delete jobs is an error", async () => {
  await using b = await QueueBench.start();
  await b.kafka.admin.createTopics([{ name: DUE }]);
  assert.match((await errorOf(b.worker().running)).message, /\.due" .*: set retention.ms=-1/);
});

test("a worker that cannot read the retention of an existing topic takes no job", async () => {
  await using b = await QueueBench.start({ config: AUTHORIZER });
  await b.kafka.admin.createTopics([{ name: DUE }]);
  const acl = { resourceType: "topic", resourceName: DUE, principal: "User:*" } as const;
  const operations = ["read", "write", "delete"] as const;
  await b.kafka.admin.createAcls(
    operations.map((operation) => ({ ...acl, operation, permission: "allow" })),
  );
  const worker = b.worker();
  await until(() => worker.queue.health === "ended" || worker.calls.length > 0);
  assert.is(worker.calls.length, 0);
  assert.match((await errorOf(worker.running)).message, `DESCRIBE_CONFIGS on topic "${DUE}"`);
});

test("schedule has brokers write dead letters to a topic that it cannot describe", async () => {
  await using b = await QueueBench.start({ config: AUTHORIZER });
  const configs = { "errors.deadletterqueue.group.enable": "true" };
  await b.kafka.admin.createTopics([{ name: "dlq.workers", configs }]);
  const acl = { resourceType: "topic", resourceName: "dlq.workers", operation: "write" } as const;
  await b.kafka.admin.createAcls([{ ...acl, principal: "User:*", permission: "allow" }]);
  await using scheduler = b.kafka.queue(GROUP);
  void scheduler.schedule();
  await until(() => scheduler.health === "reading");
  assert.equal((await groupConfigs(b)).slice(0, 2), [
    "errors.deadletterqueue.copy.record.enable=true",
    "errors.deadletterqueue.topic.name=dlq.workers",
  ]);
});

test("schedule throws if the brokers would drop failed jobs", async () => {
  const failure = async ({ kafka }: Pick<QueueBench, "kafka">): Promise<string> =>
    (await errorOf(kafka.queue(GROUP).schedule())).message;
  const group = { "errors.deadletterqueue.copy.record.enable": "false" };
  await using uncopied = await QueueBench.start({ group });
  assert.match(await failure(uncopied), /would be dropped: .*copy.record.enable=true/);
  await using closed = await QueueBench.start();
  await closed.kafka.admin.createTopics([{ name: "dlq.workers" }]);
  assert.match(await failure(closed), /"dlq.workers" accepts no .*group.enable=true/);
  await using old = await QueueBench.start();
  await old.kafka.admin.updateFeatures([
    { feature: "share.version", level: 1, way: "safe downgrade" },
  ]);
  await using kafka = old.broker.connect();
  assert.match(await failure({ kafka }), /below share.version=2/);
});

test("a resent dead letter without an origin runs as a job of the only topic", async () => {
  await using b = await QueueBench.start();
  const worker = b.worker({ retry: { maxAttempts: 1 } });
  (await worker.call(0)).resolve();
  await b.kafka.producer().send({ topic: DUE, value: "resent" });
  (await worker.call(1)).reject(new Error("on purpose"));
  const [letter] = await b.broker.records("dlq.workers", { count: 1, timeoutMs: 30_000 });
  assert.equal([letter?.value, letter?.headers["__dlq.errors.topic"]], ["resent", JOBS.name]);
});

test("the dead letter of a retry that uses up its deliveries has its origin", async () => {
  await using b = await QueueBench.start({ group: { "share.delivery.count.limit": "2" } });
  const first = b.worker();
  await b.untilScheduling();
  (await first.call(0)).reject(new Error("on purpose"));
  await first.call(1);
  await first.queue.close({ drainTimeoutMs: 0 });
  b.worker();
  const [letter] = await b.broker.records("dlq.workers", { count: 1, timeoutMs: 30_000 });
  assert.is(letter?.headers["__dlq.errors.topic"], JOBS.name);
});

test("the scheduler makes a job with an invalid time a dead letter", async () => {
  await using b = await QueueBench.start({ records: 0 });
  await using scheduler = b.kafka.queue(GROUP);
  void scheduler.schedule();
  await until(() => scheduler.health === "reading");
  const times = [Date.now() * 1000, Date.now() + 730 * 86_400_000, 1_800_000_000].map(String);
  for (const value of times) {
    const origin = { key: "odradek.job.topic", value: JOBS.name };
    const headers = [origin, { key: "odradek.deliver.at", value }];
    await b.kafka.producer().send({ topic: DELAYED, partition: 0, value, headers });
  }
  const letters = await b.broker.records("dlq.workers", { count: 3, timeoutMs: 30_000 });
  assert.equal(letters.map(({ value }) => value).sort(), times.toSorted());
  assert.is(letters[0]?.headers["__dlq.errors.topic"], JOBS.name);
  assert.equal(await b.broker.records(DUE), []);
});

test("send rejects an invalid delay", async () => {
  await using b = await QueueBench.start({ records: 0 });
  const producer = b.kafka.producer();
  for (const [fields, expected] of [
    [{ delayMs: 400 * 86_400_000 }, /Invalid delayMs.*a year/],
    [{ delayMs: Number.NaN }, /Invalid delayMs NaN/],
    [{ deliverAt: new Date("never") }, /Invalid deliverAt/],
    [{ deliverAt: Date.now() }, /expected a valid Date/],
    [{ delayMs: 1, deliverAt: new Date() }, /both delayMs and deliverAt/],
    [{ delay: 1000 }, /use delayMs/],
  ] as const) {
    const sending = producer.send(JOBS, { value: "job", ...(fields as object) });
    assert.match((await errorOf(sending)).message, expected);
  }
});

test.run();
