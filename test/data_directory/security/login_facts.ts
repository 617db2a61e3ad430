// What a user may do who logs in with the password from before: what the ACLs of the directory
// allow, and nothing else.

import { Admin, type Cluster, connect, Consumer, Producer } from "@odradek/client";
import { fetchLog, recordsOf } from "../partition_log.ts";
import type { Expected } from "../expected.ts";
import type { Facts } from "../facts.ts";

/** The directory keeps only what passwords are checked by; its README has the password itself. */
export const ALICE = { username: "alice", password: "alice-secret" } as const;

const MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const;
/** The one topic that alice may read. She may also use transactional ids that begin with od-tx. */
const READABLE = "od-plain";
const OTHER = "od-keys";
const TRANSACTION = "od-tx-open";

/** `address`: of a listener on which clients log in by SCRAM. */
export async function checkLogins(
  facts: Facts,
  address: string,
  expected: Expected,
): Promise<void> {
  for (const mechanism of MECHANISMS) {
    const name = `alice, by ${mechanism},`;
    await using alice = connect(address, { sasl: { mechanism, ...ALICE } });
    await facts.check(`${name} sees`, [READABLE], () => topicsOf(alice));
    await using stranger = connect(address, {
      sasl: { mechanism, ...ALICE, password: "alice-secrets" },
    });
    const refusal = "SASL_AUTHENTICATION_FAILED";
    await facts.check(`${name} with a wrong password`, refusal, () => errorOf(topicsOf(stranger)));
  }
  await using alice = connect(address, { sasl: { mechanism: "SCRAM-SHA-512", ...ALICE } });
  await facts.attempt("ACLs of alice", () => checkRights(facts, alice, expected));
}

async function checkRights(
  facts: Facts,
  alice: Cluster,
  { topics, groups }: Expected,
): Promise<void> {
  const admin = new Admin(alice);
  const [log] = topics[READABLE]?.partitions ?? [];
  const { logStartOffset: from = 0, highWatermark: to = 0, recordCount } = log ?? {};
  await facts.check(`alice reads ${READABLE}`, recordCount, async () => {
    const request = { topic: READABLE, partition: 0, from, to } as const;
    const read = await fetchLog(alice, { ...request, isolationLevel: "read_uncommitted" });
    return recordsOf(read, from).length;
  });
  const ids = Object.keys(groups);
  await facts.check("alice sees all groups", ids.sort(), async () =>
    (await admin.listGroups()).map(({ groupId }) => groupId).sort(),
  );
  await facts.check(`alice sees ${TRANSACTION}`, true, async () =>
    (await admin.listTransactions()).some((one) => one.transactionalId === TRANSACTION),
  );
  const denied = "TOPIC_AUTHORIZATION_FAILED";
  await facts.check(`alice writes to ${READABLE}`, denied, () => errorOf(write(alice)));
  await facts.check(`alice reads ${OTHER}`, denied, () => errorOf(readOther(alice)));
  const newTopic = { name: "od-of-alice", partitions: 1 };
  await facts.check("alice creates a topic", denied, async () =>
    errorName((await admin.createTopics([newTopic])).get(newTopic)),
  );
}

async function topicsOf(cluster: Cluster): Promise<string[]> {
  return (await new Admin(cluster).listTopics()).map(({ name }) => name);
}

/** Sends a record to the topic that alice may read. Only that topic's rules apply to it. */
export async function write(cluster: Cluster): Promise<void> {
  await using producer = new Producer(cluster, { idempotent: false });
  await producer.send({ topic: READABLE, partition: 0, value: "from alice" });
}

async function readOther(cluster: Cluster): Promise<void> {
  for await (const _ of new Consumer(cluster).consume({ topic: OTHER, offset: "earliest" })) return;
}

/** Resolves with Kafka's name of the error; "NONE" if there is none. */
export async function errorOf(work: Promise<unknown>): Promise<string> {
  return await work.then(() => "NONE", errorName);
}

function errorName(error: unknown): string {
  return error instanceof Error && "error" in error ? `${error.error}` : String(error);
}
