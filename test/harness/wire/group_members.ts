// Members of the consumer protocol that consume nothing. Like the Java consumer, each has its own
// connection, heartbeats at the broker's interval, and acknowledges a new assignment at once.

import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type Address, systemClock, uuidFromBytes } from "@odradek/base";
import { Link } from "@odradek/client/cluster/link";
import { tlsTransport } from "@odradek/client/tls_connecting";
import { tcpTransport } from "@odradek/network/transport";
import { errorName } from "@odradek/protocol/errors";
import {
  ConsumerGroupHeartbeat,
  type ConsumerGroupHeartbeatRequest,
} from "@odradek/protocol/messages/consumer_group_heartbeat";
import { pemFile } from "../security.ts";

/** Connections that are opened at the same time; Kafka's listen backlog is 50. */
const OPENING_MAX = 25;
/** On an overloaded machine, a broker can miss its own heartbeats and lose its partitions. */
const ATTEMPTS_MAX = 20;
const RETRY_MS = 3000;

/** What the members of a run share. */
export interface Population {
  /** The name of the broker, for messages. */
  readonly broker: string;
  readonly topic: string;
  /** Divides the heartbeat interval, to warm a broker up. */
  speed: number;
  heartbeats: number;
  /** Heartbeats that were repeated because the coordinator was unavailable. */
  retries: number;
  /** Called when a member's epoch or assignment has changed. */
  readonly changed?: () => void;
}

export function populationOf(broker: string, topic: string): Population {
  return { broker, topic, speed: 1, heartbeats: 0, retries: 0 };
}

export class HeartbeatMember {
  epoch = 0;
  partitionCount = 0;
  readonly #link: Link;
  readonly #ids: { readonly groupId: string; readonly memberId: string };
  readonly #stop = new AbortController();

  constructor(link: Link, groupId: string) {
    this.#link = link;
    this.#ids = { groupId, memberId: uuidFromBytes(randomBytes(16)) };
  }

  /** Joins, and heartbeats until `stop`; then leaves. Rejects if a heartbeat fails. */
  async run(population: Population): Promise<void> {
    const { signal } = this.#stop;
    let fields: Partial<ConsumerGroupHeartbeatRequest> = {
      rebalanceTimeoutMs: 300_000,
      subscribedTopicNames: [population.topic],
      topicPartitions: [],
    };
    while (!signal.aborted) {
      const { memberEpoch, assignment, heartbeatIntervalMs } = await this.#heartbeat(
        fields,
        population,
      );
      population.heartbeats++;
      const owned = assignment?.topicPartitions;
      const hasChanged = owned !== undefined || memberEpoch !== this.epoch;
      const count = owned?.reduce((sum, { partitions }) => sum + partitions.length, 0);
      const mustAcknowledge = count !== undefined && count + this.partitionCount > 0;
      this.epoch = memberEpoch;
      this.partitionCount = count ?? this.partitionCount;
      if (hasChanged) population.changed?.();
      fields = mustAcknowledge ? { topicPartitions: owned ?? null } : {};
      if (mustAcknowledge) continue;
      await sleep(heartbeatIntervalMs / population.speed, undefined, { signal }).catch(() => {});
    }
    await this.#heartbeat({ memberEpoch: -1 }, population);
    this.#link.close();
  }

  stop(): void {
    this.#stop.abort();
  }

  async #heartbeat(fields: Partial<ConsumerGroupHeartbeatRequest>, population: Population) {
    const request = { ...this.#ids, memberEpoch: this.epoch, ...fields };
    for (let attempt = 1; ; attempt++) {
      const response = await this.#link.ask(ConsumerGroupHeartbeat, request);
      if (response.errorCode === 0) return response;
      const error = errorName(response.errorCode);
      const failure = `A heartbeat to ${population.broker} failed with ${error}`;
      if (!error.includes("COORDINATOR") || attempt === ATTEMPTS_MAX) throw new Error(failure);
      if (population.retries++ === 0) console.error(`${failure}; retrying`);
      await sleep(RETRY_MS);
    }
  }
}

/** One connected member for each entry of `groupIds`. */
export async function connectMembers(
  address: Address,
  groupIds: readonly string[],
): Promise<HeartbeatMember[]> {
  const members: HeartbeatMember[] = [];
  const open = async (groupId: string) => new HeartbeatMember(await openLink(address), groupId);
  for (let i = 0; i < groupIds.length; i += OPENING_MAX) {
    members.push(...(await Promise.all(groupIds.slice(i, i + OPENING_MAX).map(open))));
  }
  return members;
}

/** With `isTls`, it trusts the CA of the test certificates. */
export function openLink(target: Address & { readonly isTls?: boolean }): Promise<Link> {
  const { isTls, ...address } = target;
  const tcp = tcpTransport();
  return Link.open(address, {
    transport: isTls ? tlsTransport(tcp, { ca: readFileSync(pemFile("ca")) }) : tcp,
    clock: systemClock,
    clientId: "bench",
    connectTimeoutMs: 60_000,
    requestTimeoutMs: 60_000,
  });
}
