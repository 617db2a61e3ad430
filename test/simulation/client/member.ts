// One member of the consumer group: its process, the calls that control it, and its shutdown.

import type { GroupConsumer, GroupConsumerOptions, Rebalance, Warning } from "@odradek/client";
import { MemberControl } from "../checkers/client/member_control.ts";
import { between, oneOf } from "../workload/chances.ts";
import { ClientProcess } from "./client_process.ts";
import type { Model } from "./model.ts";
import { HEARTBEAT_MS } from "./plan.ts";
import { INPUT } from "./topics.ts";

/** The limits for a shutdown, which includes the slowest handler or batch. */
const STOP_MS_MAX = 15_000;
const DISTURBED_STOP_MS_MAX = 45_000;

/** A consumer or processor, and the application's loop on it. */
export interface MemberApplication {
  readonly client: Pick<GroupConsumer, "assigned" | "pause" | "close"> &
    Partial<Pick<GroupConsumer, "seek">>;
  /** Whether `close()` waits for the work in progress, so that it alone can stop the loop. */
  readonly canStopByClose: boolean;
  run(signal: AbortSignal): Promise<void>;
}

export interface MemberOptions {
  /** The position in the deployment. A restarted member has the slot of its predecessor. */
  readonly slot: number;
  readonly name: string;
  readonly application: (member: Member) => MemberApplication;
}

export class Member {
  readonly model: Model;
  readonly slot: number;
  readonly process: ClientProcess;
  readonly control: MemberControl;
  readonly #application: MemberApplication;
  readonly #stop = new AbortController();

  constructor(model: Model, { slot, name, application }: MemberOptions) {
    this.model = model;
    this.slot = slot;
    this.process = new ClientProcess(model, name);
    this.control = new MemberControl(model.world, name, model.plan.sessionTimeoutMs);
    this.#application = application(this);
    model.note(name, "member joined");
    this.#run().catch((error: unknown) => model.world.fail("no_bugs", `close() failed: ${error}`));
  }

  get isActive(): boolean {
    return this.process.isAlive && !this.control.isStopped;
  }

  get hasPartitions(): boolean {
    return this.#application.client.assigned.length > 0;
  }

  /** The options that consumers and processors share. */
  groupOptions(): Omit<GroupConsumerOptions, "groupId" | "autoCommitMs" | "isolationLevel"> {
    return {
      ...this.#protocolOptions(),
      instanceId: this.model.plan.isStatic ? `instance-${this.slot}` : undefined,
      rebalanceTimeoutMs: 30_000,
      maxWaitMs: 2000,
      partitionBytesMax: oneOf(this.process.random, [500, 1_000_000]),
      onRebalance: (rebalance) => this.#rebalanced(rebalance),
    };
  }

  #protocolOptions(): Partial<GroupConsumerOptions> {
    const { plan } = this.model;
    const { name, random } = this.process;
    const assignors = oneOf(random, plan.assignors);
    const groupProtocol = oneOf(random, plan.protocols);
    this.model.note(name, `${groupProtocol} protocol`);
    if (groupProtocol === "consumer") {
      return { groupProtocol, serverAssignor: oneOf(random, [undefined, "uniform", "range"]) };
    }
    if (plan.protocols.length > 1) this.process.onWarning = (one) => this.#noteDowngrade(one);
    const { sessionTimeoutMs } = plan;
    return { ...(assignors && { assignors }), sessionTimeoutMs, heartbeatMs: HEARTBEAT_MS };
  }

  /**
   * A downgraded group's generation is its group epoch. The protocol thus drops a classic member
   * that had not reached that epoch yet, which counts as a fault of this member.
   */
  #noteDowngrade({ code, message }: Warning): void {
    if (code !== "ODRADEK_PARTITIONS_LOST" || !message.includes("ILLEGAL_GENERATION")) return;
    this.model.disturbances.begin(this.process.name)();
  }

  /** Pauses one partition or all for a while. */
  pause(ms = between(this.process.random, 100, 1500)): void {
    const { name, random } = this.process;
    const partition = oneOf(random, [undefined, random.below(this.model.plan.partitions)]);
    this.model.note(name, "pause", `${partition ?? "all"}`);
    const { client } = this.#application;
    const pause = client.pause(
      partition === undefined ? undefined : { topic: INPUT.name, partition },
    );
    const resume = this.control.pause(partition);
    // The process's own timers are counted after close().
    this.model.world.clock.schedule(ms, () => {
      if (!this.process.isAlive) return;
      resume();
      pause[Symbol.dispose]();
    });
  }

  /** Rewinds an assigned partition by a few records. */
  seek(): void {
    const { name, random } = this.process;
    const { client } = this.#application;
    const known = client.assigned.filter(({ offset = 0 }) => offset > 0);
    if (known.length === 0 || client.seek === undefined) return;
    const { topic, partition, offset: position = 0 } = oneOf(random, known);
    const offset = Math.max(0, position - between(random, 1, 10));
    this.model.note(name, "seek", `partition ${partition} to ${offset}`);
    this.model.handlers.rewind({ partition, offset }, position);
    this.control.seek({ partition, offset });
    client.seek({ topic, partition, offset });
  }

  /** Shuts down cleanly, as on SIGTERM. */
  stop(): void {
    if (!this.isActive) return;
    const { name, random } = this.process;
    const { client, canStopByClose } = this.#application;
    const isByClose = canStopByClose && random.below(2) === 0;
    this.model.note(name, "member stopped", isByClose ? "by close()" : "by its signal");
    this.control.isStopped = true;
    if (isByClose) void client.close();
    else this.#stop.abort();
    this.#expectExit();
  }

  kill(): void {
    this.model.note(this.process.name, "member killed");
    this.model.disturbances.begin(this.process.name);
    this.#exit();
  }

  async #run(): Promise<void> {
    const { world, disturbances, handlers } = this.model;
    const { name, kafka, random } = this.process;
    const { client, run } = this.#application;
    try {
      await run(this.#stop.signal);
      world.expect(!this.isActive, "termination", () => `The loop of ${name} ended by itself`);
    } catch (error) {
      this.process.log("throws", `${error}`);
      const message = `${name} failed without a fault: ${(error as Error).stack}`;
      world.expect(disturbances.affected(name), "no_bugs", () => message);
    }
    this.control.isStopped = true;
    if (random.below(2) === 0) void client.close();
    await client.close();
    if (!this.process.isAlive) return;
    handlers.expectIdle(name);
    // Half of the applications call process.exit() now. The others need an empty event loop.
    if (random.below(2) === 0) await this.#drain(kafka.close());
    this.#exit();
  }

  async #drain(closing: Promise<void>): Promise<void> {
    await closing;
    await this.process.sleep(3000, 3000);
    const { name, timers } = this.process;
    const message = `${name} has ${timers} timers 3 s after close()`;
    this.model.world.expect(timers === 0, "termination", () => message);
  }

  #exit(): void {
    this.process.log("exits");
    this.process.exit();
    this.model.handlers.forget(this.process.name);
  }

  #expectExit(): void {
    const { world, disturbances } = this.model;
    const { name } = this.process;
    const sinceMs = world.clock.monotonic();
    for (const ms of [STOP_MS_MAX, DISTURBED_STOP_MS_MAX]) {
      world.clock.schedule(ms, () => {
        const isExcused = ms === STOP_MS_MAX && disturbances.affected(name, sinceMs);
        const message = `${name} has not shut down within ${ms} ms`;
        world.expect(!this.process.isAlive || isExcused, "termination", () => message);
      });
    }
  }

  async #rebalanced({ type, partitions }: Rebalance): Promise<void> {
    const { world, disturbances } = this.model;
    const { name, isAlive, random } = this.process;
    const numbers = partitions.map(({ partition }) => partition);
    if (!isAlive) return;
    if (type === "assigned") this.process.log("assigned", `${numbers}`);
    else this.model.note(name, `partitions ${type}`, `${numbers}`);
    this.control.rebalanced(type, numbers);
    const isExcused = type !== "lost" || disturbances.affected(name);
    world.expect(isExcused, "membership", () => `${name} lost its partitions without a fault`);
    if (random.below(4) === 0) await this.process.sleep(1, 300);
  }
}
