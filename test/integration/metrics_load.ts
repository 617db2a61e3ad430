// Client activity after which a broker has a series in every metric family.

import { systemClock } from "@odradek/base";
import { Admin, type Cluster, Consumer, Producer, unwrap } from "@odradek/client";
import { Peer, tcpTransport } from "@odradek/network";
import { Heartbeat } from "@odradek/protocol/messages/heartbeat";

export const RECORDS = 60;
/** No client comes near these quotas, but they are counted. */
const QUOTAS = {
  producer_byte_rate: 1e9,
  consumer_byte_rate: 1e9,
  request_percentage: 1e6,
  controller_mutation_rate: 1e6,
};

export async function exerciseMetrics(cluster: Cluster, port: number): Promise<void> {
  const quotas = { entity: { user: null }, set: QUOTAS };
  unwrap((await new Admin(cluster).alterQuotas([quotas])).get(quotas));
  const topic = { name: "counted", partitions: 6 };
  unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
  await using producer = new Producer(cluster);
  for (let i = 0; i < RECORDS; i++) {
    await producer.send({ topic: "counted", partition: i % 6, value: "x".repeat(100) });
  }
  const records = new Consumer(cluster).consume({ topic: "counted", offset: 0 });
  for (let i = 0; i < RECORDS; i++) await records.next();
  await records.return();
  await new Admin(cluster).alterGroupOffsets("readers", [
    { topic: "counted", partition: 0, offset: 4 },
    { topic: "counted", partition: 1, offset: 10 },
  ]);
  // This request fails as a whole, which the error metric counts.
  const socket = await tcpTransport().connect({ host: "127.0.0.1", port });
  const peer = new Peer(socket, { clock: systemClock, clientId: "refused" });
  const body = { groupId: "nobody", generationId: 1, memberId: "m" };
  await peer.ask(Heartbeat, { version: 4, body }, { timeoutMs: 60_000 });
  peer.close();
}
