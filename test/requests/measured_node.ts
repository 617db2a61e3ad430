// A node process with a topic and a group, and what a request costs it. Needs Linux's /proc.

import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { systemClock, type Uuid, ZERO_UUID } from "@odradek/base";
import { Peer } from "@odradek/network/peer";
import { tcpTransport } from "@odradek/network/transport";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { apis } from "@odradek/protocol/messages/mod";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { arraysOf, EXISTING, type RequestArray } from "./arrays.ts";

const HOST = "127.0.0.1";
const TIMEOUT_MS = 60_000;
const MS_PER_TICK = 10;
const CONTROLLER_PORT_OFFSET = 10;
const OVERRIDES = [
  "node.id=1",
  "controller.listener.names=CONTROLLER",
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users=User:ANONYMOUS",
  "group.initial.rebalance.delay.ms=0",
  "offsets.topic.num.partitions=3",
  "transaction.state.log.num.partitions=3",
  "share.coordinator.state.topic.num.partitions=3",
];

export type ListenerRole = "broker" | "controller";

export interface RequestCost {
  /** For each request; undefined: the node closed the connection. */
  readonly responseBytes: readonly (number | undefined)[];
  readonly cpuMs: number;
  /** The peak of resident memory above its level before the requests. */
  readonly growthMb: number;
}

export class MeasuredNode {
  topicId: Uuid = ZERO_UUID;
  readonly process: NodeProcess;
  readonly #folder: string;
  #idleMb = 0;

  private constructor(process: NodeProcess, folder: string) {
    this.process = process;
    this.#folder = folder;
  }

  static async start(): Promise<MeasuredNode> {
    const dataDir = await temporaryFolder("long-arrays");
    const port = await freePort();
    const controller = `${HOST}:${port + CONTROLLER_PORT_OFFSET}`;
    const overrides = [
      ...OVERRIDES,
      `listeners=PLAINTEXT://${HOST}:${port},CONTROLLER://${controller}`,
      `controller.quorum.voters=1@${controller}`,
    ];
    const process = await startProcess({ port, dataDir, overrides });
    const node = new MeasuredNode(process, dataDir);
    await node.populate();
    node.#idleMb = node.#statusMb("VmRSS");
    return node;
  }

  /** Resident memory above that after the start, including garbage. */
  get retainedMb(): number {
    return this.#statusMb("VmRSS") - this.#idleMb;
  }

  async stop(): Promise<void> {
    await this.process.kill();
    await removeFolder(this.#folder);
  }

  /** The arrays of all APIs and versions that a listener advertises. */
  async arrays(role: ListenerRole): Promise<RequestArray[]> {
    const { apiKeys } = await this.#call(ApiVersions, { version: 0, body: {} }, role);
    return apiKeys.flatMap(({ apiKey, maxVersion }) => {
      const api = apis.get(apiKey);
      return api === undefined ? [] : arraysOf(api, [api.versions[0], maxVersion]);
    });
  }

  async isRegistered(): Promise<boolean> {
    const body = { includeClusterAuthorizedOperations: false };
    return (await this.#call(DescribeCluster, { version: 0, body })).brokers.length === 1;
  }

  /** Sends the requests at the same time, each on its own connection. */
  async measure(role: ListenerRole, requests: readonly Uint8Array[]): Promise<RequestCost> {
    // Resets the peak.
    writeFileSync(`/proc/${this.process.pid}/clear_refs`, "5");
    const [cpuMs, residentMb] = [this.#cpuMs(), this.#statusMb("VmRSS")];
    const responseBytes = await Promise.all(requests.map((one) => send(this.#port(role), one)));
    const growthMb = this.#statusMb("VmHWM") - residentMb;
    return { responseBytes, cpuMs: this.#cpuMs() - cpuMs, growthMb };
  }

  /** Creates the topic and the group, or restores them after a request has changed them. */
  async populate(): Promise<void> {
    const topic = { name: EXISTING, numPartitions: 4, replicationFactor: 1 };
    const creation = {
      topics: [{ ...topic, assignments: [], configs: [] }],
      timeoutMs: TIMEOUT_MS,
    };
    const { topics } = await this.#call(CreateTopics, { version: 7, body: creation });
    if (topics[0]?.errorCode === 0) this.topicId = topics[0].topicId;
    for (const keyType of [2, 1, 0]) {
      const body = { keyType, coordinatorKeys: [`${EXISTING}:${this.topicId}:0`] };
      await this.#call(FindCoordinator, { version: 6, body });
    }
    // The largest metadata, so that a repeated group or partition multiplies many bytes.
    const offset = { partitionIndex: 0, committedOffset: 0n, committedMetadata: "m".repeat(4096) };
    const body = {
      groupId: EXISTING,
      memberId: "",
      topics: [{ name: EXISTING, partitions: [offset] }],
    };
    for (const deadline = Date.now() + TIMEOUT_MS; Date.now() < deadline; await delay(20)) {
      const response = await this.#call(OffsetCommit, { version: 8, body });
      if (response.topics[0]?.partitions[0]?.errorCode === 0) return;
    }
    throw new Error("The group coordinator did not accept a commit");
  }

  async #call<A extends AnyApi>(
    api: A,
    request: { readonly version: number; readonly body: RequestDraft<A> },
    role: ListenerRole = "broker",
  ): Promise<Response<A>> {
    const socket = await tcpTransport().connect({ host: HOST, port: this.#port(role) });
    const peer = new Peer(socket, { clock: systemClock, clientId: null });
    return await peer.ask(api, request, { timeoutMs: TIMEOUT_MS }).finally(() => socket.destroy());
  }

  #port(role: ListenerRole): number {
    return this.process.port + (role === "broker" ? 0 : CONTROLLER_PORT_OFFSET);
  }

  #statusMb(name: string): number {
    const status = readFileSync(`/proc/${this.process.pid}/status`, "utf8");
    return Math.round(Number(new RegExp(`${name}:\\s*(\\d+)`).exec(status)?.[1]) / 1024);
  }

  #cpuMs(): number {
    const stat = readFileSync(`/proc/${this.process.pid}/stat`, "utf8");
    const [user, kernel] = stat.slice(stat.lastIndexOf(")")).split(" ").slice(12);
    return (Number(user) + Number(kernel)) * MS_PER_TICK;
  }
}

/** Resolves with the size of the response, or with undefined if the connection closes. */
function send(port: number, request: Uint8Array): Promise<number | undefined> {
  const socket = connect(port, HOST);
  const size = Buffer.alloc(4);
  size.writeInt32BE(request.length);
  socket.write(size);
  socket.write(request);
  return new Promise<number | undefined>((resolve, reject) => {
    socket.setTimeout(TIMEOUT_MS, () => reject(new Error("The node did not respond")));
    socket.once("data", (bytes: Buffer) => resolve(bytes.readInt32BE()));
    socket.on("error", () => resolve(undefined)).on("close", () => resolve(undefined));
  }).finally(() => socket.destroy());
}
