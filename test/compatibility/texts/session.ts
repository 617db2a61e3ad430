// Our commands, called by the names of Kafka's tools and with the words of a recording, against one
// node: each in this process, on a terminal in memory.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Admin, connect, OFFSET_TIMES, Producer, unwrap } from "@odradek/client";
import { run } from "../../../packages/cli/program.ts";
import { argumentsAs } from "../../../packages/cli/registry.ts";
import { MemoryTerminal } from "../../../packages/cli/testing/memory_terminal.ts";
import { ConsumerMember } from "../../integration/group_tools/members.ts";
import { linesOf, type Recording, type Text } from "./recording.ts";

export interface Place {
  /** The folder of the recordings and the files that they name. */
  readonly recorded: string;
  readonly port: number;
  /** Where /tmp/kraft-logs was. */
  readonly dataDir: string;
  /** Where /tmp/kraft-logs was for kafka-storage, and its server.properties. */
  readonly storageDir: string;
  readonly properties: string;
  /** The JSON that commands take, as one node can take it. */
  readonly inputs: string;
}

/** Words of a recording that one node can't take, and waits that need not be as long here. */
const ON_ONE_NODE: readonly (readonly [RegExp, string])[] = [
  [/--replication-factor\n3/, "--replication-factor\n1"],
  [/--replica-assignment\n1:2,2:3/, "--replica-assignment\n1,1"],
  [/--broker-list\n[\d,]+/, "--broker-list\n1"],
  // A share consumer keeps its timeout: it gets its partitions only with a later heartbeat.
  [/(?<!--group\nsg\n.*)--timeout-ms\n\d+/s, "--timeout-ms\n1500"],
  [/max\.block\.ms=\d+/, "max.block.ms=500"],
];

/** `extra`: words that the recording has not. */
export async function said(
  recording: Recording,
  place: Place,
  extra: readonly string[] = [],
): Promise<Text> {
  const input =
    recording.inputFile === undefined
      ? ""
      : await readFile(join(place.recorded, recording.inputFile), "utf8");
  const [tool = "", ...args] = recording.words;
  return await told([tool, ...here(tool, args, place), ...extra], input);
}

/** Also of commands that no recording has: `words` begin with the tool. */
export async function told(words: readonly string[], input = ""): Promise<Text> {
  const terminal = new MemoryTerminal(input);
  const [tool = "", ...args] = words;
  const code = await run(argumentsAs(`${tool}.sh`, args), terminal);
  return { out: linesOf(terminal.output), err: terminal.remarks.flatMap(linesOf), code };
}

function here(tool: string, args: readonly string[], place: Place): string[] {
  const dataDir = tool === "kafka-storage" ? place.storageDir : place.dataDir;
  const line = ON_ONE_NODE.reduce((text, [from, to]) => text.replace(from, to), args.join("\n"));
  return line.split("\n").map((word) =>
    word
      .replaceAll("localhost:9092", `localhost:${place.port}`)
      .replaceAll("localhost:9093", `localhost:${place.port + 1}`)
      .replaceAll(/\/tmp\/kraft-logs(-\d)?(?=\/)/g, dataDir)
      .replace(/^server\.properties$/, place.properties)
      .replace(/^[\w-]+\.json$/, (file) => join(place.inputs, file)),
  );
}

/** A member with `group.protocol=consumer` that has committed the end offsets of "orders". */
export async function consumerProtocolMember({ port }: Place, groupId: string): Promise<Member> {
  const cluster = connect(`localhost:${port}`, { clientId: `${groupId}-client` });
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
    async end() {
      clearInterval(timer);
      await heartbeat;
      await member.leave();
      await cluster.close();
    },
  };
}

export interface Member {
  /** It leaves its group. */
  end(): Promise<void>;
}

/** A transaction of "perf-tx", open in partition 1 of "placed". Another producer was in 0. */
export async function openTransaction({ port }: Place): Promise<{ end(): Promise<void> }> {
  const cluster = connect(`localhost:${port}`);
  await using plain = new Producer(cluster);
  await plain.send({ topic: "placed", partition: 0, value: "x" });
  const producer = new Producer(cluster, { transactionalId: "perf-tx" });
  const begun = Promise.withResolvers<void>();
  const over = Promise.withResolvers<void>();
  const running = producer.transaction(async (transaction) => {
    await transaction.send({ topic: "placed", partition: 1, value: "x" });
    begun.resolve();
    await over.promise;
  });
  await Promise.race([begun.promise, running]);
  return {
    async end() {
      over.resolve();
      await running;
      await producer.close();
      cluster.close();
    },
  };
}

/** A member of group `live`, that has read all. */
export async function liveMember(place: Place): Promise<Member> {
  const abort = new AbortController();
  const terminal = new MemoryTerminal();
  terminal.interruption = () => abort.signal;
  const at = ["--bootstrap-server", `localhost:${place.port}`];
  const group = ["--group", "live", "--command-property", "client.id=live-client"];
  const often = ["--command-property", "auto.commit.interval.ms=200"];
  const topic = ["--topic", "orders", "--from-beginning"];
  const running = run(["consume", ...at, ...topic, ...group, ...often], terminal);
  const deadlineMs = performance.now() + MEMBER_MS_MAX;
  for (;;) {
    const described = await told(["kafka-consumer-groups", ...at, "--describe", "--group", "live"]);
    const isDone = described.out.filter((line) => / 0 +live-client/.test(line)).length === 3;
    if (isDone) break;
    if (performance.now() > deadlineMs) throw new Error(described.out.join("\n"));
  }
  return {
    async end() {
      abort.abort();
      await running;
    },
  };
}

const HEARTBEAT_INTERVAL_MS = 5000;
const MEMBER_MS_MAX = 60_000;
