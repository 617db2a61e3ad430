// Sends requests straight to the active controller, as brokers do, and follows it across elections.

import { Fault, METADATA_TOPIC, systemClock } from "@odradek/base";
import { parseAddresses } from "@odradek/client";
import { Link } from "@odradek/client/cluster/link";
import { throwIfRefused } from "@odradek/client/refused";
import { tcpTransport } from "@odradek/network";
import { DescribeQuorum } from "@odradek/protocol/messages/describe_quorum";
import type { TestCluster } from "../../harness/cluster.ts";
import { eventually } from "../../harness/wait.ts";

export interface QuorumState {
  readonly leaderId: number;
  readonly highWatermark: number;
  /** The log end offsets of voters and observers, by node id. */
  readonly endOffsets: ReadonlyMap<number, number>;
}

/** A slow response is a result, not a failure. */
const REQUEST_TIMEOUT_MS = 120_000;

export function openLink(address: string): Promise<Link> {
  const [parsed] = parseAddresses([address]);
  if (parsed === undefined) throw new Error(`Invalid address "${address}"`);
  return Link.open(parsed, {
    transport: tcpTransport(),
    clock: systemClock,
    clientId: "scale",
    connectTimeoutMs: REQUEST_TIMEOUT_MS,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
  });
}

/** One connection. Requests on it are processed in order, so each fake broker has its own. */
export class ActiveController implements Disposable {
  readonly #nodes: TestCluster;
  #link: Link | undefined;
  #isClosed = false;

  constructor(nodes: TestCluster) {
    this.#nodes = nodes;
  }

  /** Calls must not overlap. If `send` throws, the next call looks for the active controller. */
  async attempt<T>(send: (link: Link) => Promise<T>): Promise<T> {
    try {
      return await send((this.#link ??= await this.#connect()));
    } catch (error) {
      this.#disconnect();
      throw error;
    } finally {
      if (this.#isClosed) this.#disconnect();
    }
  }

  /** Repeats `send` until it does not throw, so it must be idempotent. */
  persist<T>(send: (link: Link) => Promise<T>): Promise<T> {
    return eventually(() => this.attempt(send));
  }

  describe(): Promise<QuorumState> {
    return this.persist(describeQuorum);
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#disconnect();
  }

  #disconnect(): void {
    this.#link?.close();
    this.#link = undefined;
  }

  async #connect(): Promise<Link> {
    const errors: unknown[] = [];
    for (const id of this.#nodes.controllers) {
      let link: Link | undefined;
      try {
        link = await openLink(this.#nodes.addressOf(id, "CONTROLLER"));
        if ((await describeQuorum(link)).leaderId === id) return link;
      } catch (error) {
        errors.push(error);
      }
      link?.close();
    }
    throw new Fault("network", "No controller is active", { cause: errors });
  }
}

async function describeQuorum(link: Link): Promise<QuorumState> {
  const topics = [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
  const response = await link.ask(DescribeQuorum, { topics });
  const quorum = response.topics[0]?.partitions[0];
  throwIfRefused(response.errorCode || (quorum?.errorCode ?? 0));
  // A new leader has no high watermark until it has committed its first record.
  if (quorum === undefined || quorum.highWatermark < 0n) {
    throw new Fault("network", "The controller has no high watermark yet");
  }
  const replicas = [...quorum.currentVoters, ...quorum.observers];
  return {
    leaderId: quorum.leaderId,
    highWatermark: Number(quorum.highWatermark),
    endOffsets: new Map(replicas.map((one) => [one.replicaId, Number(one.logEndOffset)])),
  };
}
