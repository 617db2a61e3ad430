// A broker that only registers and sends heartbeats. It stores nothing, does not fetch the metadata
// log, and never rejoins an ISR, so a real cluster costs the controllers somewhat more.

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { randomUuid, systemRandom } from "@odradek/base";
import type { Link } from "@odradek/client/cluster/link";
import { throwIfRefused } from "@odradek/client/refused";
import { BrokerHeartbeat } from "@odradek/protocol/messages/broker_heartbeat";
import { BrokerRegistration } from "@odradek/protocol/messages/broker_registration";
import type { TestCluster } from "../../harness/cluster.ts";
import { CLUSTER_ID } from "../../harness/layout.ts";
import { LOOPBACK } from "../../harness/ports.ts";
import { until } from "../../harness/wait.ts";
import { ActiveController } from "./quorum.ts";

type BrokerGoal = "unfenced" | "fenced" | "shut down";

/** The default of `broker.heartbeat.interval.ms`. */
const HEARTBEAT_MS = 2000;
const RETRY_MS = 200;
/** Beyond any metadata log, so that the broker always counts as caught up. */
const METADATA_OFFSET = 1n << 40n;

export class FakeBroker implements Disposable {
  readonly id: number;
  readonly rack: string;
  /** The longest wait for the response to a heartbeat, in ms. The caller resets it. */
  slowestHeartbeatMs = 0;
  readonly #controller: ActiveController;
  /** Odradek's controller fences a broker at once if its port is closed. */
  readonly #server = createServer((socket) => socket.destroy());
  #epoch = -1n;
  #goal: BrokerGoal = "unfenced";
  #isAtGoal = false;
  #heartbeats: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #isSilent = false;

  constructor(nodes: TestCluster, { id, rack }: { readonly id: number; readonly rack: string }) {
    this.id = id;
    this.rack = rack;
    this.#controller = new ActiveController(nodes);
  }

  /** Resolves when the broker is unfenced. */
  async start(): Promise<void> {
    await once(this.#server.listen(0, LOOPBACK), "listening");
    const { port } = this.#server.address() as AddressInfo;
    const registration = {
      brokerId: this.id,
      clusterId: CLUSTER_ID,
      incarnationId: randomUuid(systemRandom),
      listeners: [{ name: "PLAINTEXT", host: LOOPBACK, port, securityProtocol: 0 }],
      rack: this.rack,
      logDirs: [randomUuid(systemRandom)],
    };
    this.#epoch = await this.#controller.persist(async (link) => {
      const features = Array.from(link.offer.supportedFeatures, ([name, [min, max]]) => {
        return { name, minSupportedVersion: min, maxSupportedVersion: max };
      });
      const response = await link.ask(BrokerRegistration, { ...registration, features });
      throwIfRefused(response.errorCode);
      return response.brokerEpoch;
    });
    await this.become("unfenced");
  }

  /** Resolves when the controller confirms the state. */
  async become(goal: BrokerGoal): Promise<void> {
    this.#goal = goal;
    this.#isAtGoal = false;
    this.#heartbeat();
    await until(`broker ${this.id} is ${goal}`, () => this.#isAtGoal);
  }

  /** Stops the heartbeats without closing a connection, like a machine that loses power. */
  silence(): void {
    this.#isSilent = true;
    clearTimeout(this.#timer);
  }

  [Symbol.dispose](): void {
    this.silence();
    this.#controller[Symbol.dispose]();
    this.#server.close();
  }

  #heartbeat(): void {
    this.#heartbeats = this.#heartbeats.then(async () => {
      clearTimeout(this.#timer);
      if (this.#isSilent) return;
      const isSent = await this.#controller.attempt((link) => this.#send(link)).catch(() => false);
      if (this.#isSilent) return;
      const delayMs = isSent && this.#isAtGoal ? HEARTBEAT_MS : RETRY_MS;
      this.#timer = setTimeout(() => this.#heartbeat(), delayMs);
    });
  }

  async #send(link: Link): Promise<true> {
    const [goal, startMs] = [this.#goal, performance.now()];
    const { errorCode, isFenced, shouldShutDown } = await link.ask(BrokerHeartbeat, {
      brokerId: this.id,
      brokerEpoch: this.#epoch,
      currentMetadataOffset: METADATA_OFFSET,
      wantFence: goal === "fenced",
      wantShutDown: goal === "shut down",
    });
    this.slowestHeartbeatMs = Math.max(this.slowestHeartbeatMs, performance.now() - startMs);
    throwIfRefused(errorCode);
    const states = { "unfenced": !isFenced, "fenced": isFenced, "shut down": shouldShutDown };
    this.#isAtGoal = goal === this.#goal && states[goal];
    if (shouldShutDown) this.silence();
    return true;
  }
}
