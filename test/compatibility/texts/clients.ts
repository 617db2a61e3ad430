// The group members and the open transaction that the commands of the session describe.

import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { Admin, connect, OFFSET_TIMES, Producer, unwrap } from "@odradek/client";
import { textOf } from "../../harness/commands.ts";
import { until } from "../../harness/wait.ts";
import { ConsumerMember } from "../../integration/group_tools/members.ts";

/** A member with `group.protocol=consumer` that has committed the end offsets of "orders". */
export async function consumerProtocolMember(
  address: string,
  groupId: string,
): Promise<AsyncDisposable> {
  const cluster = connect(address, { clientId: `${groupId}-client` });
  const member = new ConsumerMember(cluster, groupId, "QdNRQP_5S5y-CqDKqJt_Xw");
  await member.join("orders");
  const timestamp = OFFSET_TIMES.latest;
  const queries = [0, 1, 2].map((partition) => ({ topic: "orders", partition, timestamp }));
  const ends = await new Admin(cluster).listOffsets(queries);
  await member.commit(queries.map((one) => ({ ...one, offset: unwrap(ends.get(one)).offset })));
  let heartbeat = Promise.resolve();
  const timer = setInterval(() => {
    heartbeat = heartbeat.then(() => member.heartbeat());
  }, HEARTBEAT_INTERVAL_MS);
  return {
    async [Symbol.asyncDispose]() {
      clearInterval(timer);
      await heartbeat;
      await member.leave();
      await cluster.close();
    },
  };
}

/** A transaction of "perf-tx", open in partition 1 of "placed". Another producer was in 0. */
export async function openTransaction(address: string): Promise<AsyncDisposable> {
  const cluster = connect(address);
  await using plain = new Producer(cluster);
  await plain.send({ topic: "placed", partition: 0, value: "x" });
  const producer = new Producer(cluster, {
    transactionalId: "perf-tx",
    transactionTimeoutMs: 900_000,
  });
  const begun = Promise.withResolvers<void>();
  const over = Promise.withResolvers<void>();
  const running = producer.transaction(async (transaction) => {
    await transaction.send({ topic: "placed", partition: 1, value: "x" });
    begun.resolve();
    await over.promise;
  });
  await Promise.race([begun.promise, running]);
  return {
    async [Symbol.asyncDispose]() {
      over.resolve();
      await running;
      await producer.close();
      cluster.close();
    },
  };
}

/** A member of group `live`, that has read all. */
export async function liveMember(address: string): Promise<AsyncDisposable> {
  const abort = new AbortController();
  const terminal = new MemoryTerminal();
  terminal.interruption = () => abort.signal;
  const at = ["--bootstrap-server", address];
  const group = ["--group", "live", "--command-property", "client.id=live-client"];
  const often = ["--command-property", "auto.commit.interval.ms=200"];
  const topic = ["--topic", "orders", "--from-beginning"];
  const running = run(["consume", ...at, ...topic, ...group, ...often], terminal);
  await until(async () => {
    const described = await textOf("consumer-groups", ...at, "--describe", "--group", "live");
    return described.match(/ 0 +live-client/g)?.length === 3;
  });
  return {
    async [Symbol.asyncDispose]() {
      abort.abort();
      await running;
    },
  };
}

const HEARTBEAT_INTERVAL_MS = 5000;
