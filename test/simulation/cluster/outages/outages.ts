// Schedules outages. An isolated outage begins in a healthy cluster and suspends the other faults.
// It lasts until every partition has accepted a write, so a node that blocks a partition cannot
// outwait the liveness checker. Disk faults also occur briefly amid the other faults.

import type { Random } from "@odradek/base";
import { between, oneOf, weighted } from "../../workload/chances.ts";
import type { Probes } from "../clients/probes.ts";
import type { Coverage } from "../coverage.ts";
import { activeOf, isOf } from "../faults.ts";
import { failDisk, fillDisk, hangDisk } from "./disks.ts";
import { flipBit } from "./flipped_bits.ts";
import type { Node, Outage, OutageContext } from "./outage.ts";
import { duplicatePartition, restoreVolumes, wipeVolumes } from "./volumes.ts";

export interface OutagesOptions
  extends Omit<OutageContext, "victim" | "random" | "report" | "untilInSync"> {
  readonly coverage: Coverage;
  readonly probes: Probes;
  readonly wipeWeight: number;
}

const disconnect: Outage = ({ victim, faults, report }) => {
  report("nodes cut off", "is cut off until it is repaired");
  const isVictim = isOf(victim);
  faults.cutWays((from, to) => isVictim(from) !== isVictim(to), [victim]);
  return () => faults.repairLinks();
};

export const stallThread: Outage = ({ victim, faults, random, report }) => {
  const thread = oneOf(random, victim.program?.threads ?? []);
  report("stalled threads", `thread ${thread.name} stalls`);
  return faults.stalled(thread.stall());
};

const isolatedOutages = (wipeWeight: number): (readonly [number, Outage])[] => [
  [1, disconnect],
  [2, failDisk],
  [2, fillDisk],
  [3, hangDisk],
  [2, stallThread],
  [wipeWeight, wipeVolumes],
  [4, restoreVolumes],
  [2, duplicatePartition],
  [4, flipBit],
];

const OVERLAPPING: readonly Outage[] = [failDisk, hangDisk, fillDisk];

const PAUSE_MS_MAX = 80_000;
/** Without faults, all replicas are back in the ISR within this time. */
const RECOVERED_WITHIN_MS = 90_000;
const POLL_MS = 500;
/** Longer than `odradek.stall.timeout.ms`, after which a hung directory goes offline. */
const LONG_MS = 35_000;
/** How often the operator looks for offline log directories. */
const OPERATOR_MS = 3000;

export class Outages {
  readonly #options: OutagesOptions;
  readonly #random: Random;

  constructor(options: OutagesOptions) {
    this.#options = options;
    this.#random = options.world.chance();
    this.#restartOffline();
  }

  async run(): Promise<void> {
    const { faults } = this.#options;
    while (await faults.rest(this.#random.below(PAUSE_MS_MAX))) {
      if (this.#random.below(3) === 0) await this.#overlapping();
      else await faults.alone(() => this.isolate());
    }
  }

  async #overlapping(): Promise<void> {
    const { faults } = this.#options;
    const victim = faults.some();
    if (!faults.mayLoseData(victim)) return;
    const duration = () => faults.rest(between(this.#random, 100, 20_000));
    await this.#suffer(victim, oneOf(this.#random, OVERLAPPING), duration);
  }

  /** Injects an outage, by default a random one, into a healthy cluster, and repairs it. */
  async isolate(chosen?: Outage): Promise<void> {
    const { faults, probes, machines, wipeWeight } = this.#options;
    if (!(await this.#untilRecovered())) return;
    const victim = oneOf(this.#random, [...machines, activeOf(machines) ?? faults.some()]);
    const outages = isolatedOutages(wipeWeight);
    const outage: Outage = async (context) =>
      (await (chosen ?? weighted(this.#random, outages))(context)) ?? (await hangDisk(context));
    await this.#suffer(victim, outage, async () => {
      await probes.probeAll();
      // Some faults take effect only at the next segment roll, checkpoint or metadata change.
      const lingerMs = this.#random.below(5) === 0 ? LONG_MS : between(this.#random, 0, 12_000);
      if (await faults.rest(lingerMs)) await probes.probeAll();
    });
    await this.#untilRecovered();
  }

  async #suffer(victim: Node, outage: Outage, duration: () => Promise<unknown>): Promise<void> {
    const { faults, coverage } = this.#options;
    const recover = victim.impair();
    const forgive = victim.endangerData();
    const repair = await outage({
      ...this.#options,
      victim,
      random: this.#random,
      untilInSync: () => this.#untilRecovered(victim),
      report: (what, detail) => {
        coverage.count(what);
        faults.noted(victim.name, detail);
      },
    });
    if (repair !== undefined) {
      await duration();
      await repair();
      this.#options.world.transcript.note("fault", victim.name, "is repaired");
    }
    forgive();
    recover();
  }

  /** Waits until all nodes serve and all replicas are in sync. False: it is time to stop. */
  async #untilRecovered(victim?: Node): Promise<boolean> {
    const { world, faults } = this.#options;
    for (let waitedMs = 0; await faults.rest(POLL_MS); waitedMs += POLL_MS) {
      const missing = this.#notRecovered(victim);
      if (missing === undefined) return true;
      world.expect(
        waitedMs < RECOVERED_WITHIN_MS,
        "liveness",
        () => `Not recovered after ${waitedMs} ms without faults: ${missing}`,
      );
    }
    return false;
  }

  /** The victim of an outage in progress counts as unhealthy throughout, and only has to serve. */
  #notRecovered(victim: Node | undefined): string | undefined {
    const { world, machines } = this.#options;
    const settledMs = world.clock.monotonic() - OPERATOR_MS;
    const sick = machines.find(
      (one) =>
        one.program?.hasOfflineDirectory() !== false ||
        (one !== victim && one.healthySinceMs > settledMs),
    );
    if (sick !== undefined) return `${sick.name} does not serve`;
    const image = activeOf(machines)?.program?.controller.image;
    if (image === undefined) return "there is no active controller";
    for (const { name, partitions } of image.topics.values()) {
      const short = partitions.find(({ isr, replicas }) => isr.length < replicas.length);
      if (short !== undefined) return `the ISR of ${name}-${short.partition} is ${short.isr}`;
    }
    return undefined;
  }

  /** An offline log directory returns only with a restart, which follows the repair of its disk. */
  #restartOffline(): void {
    const { world, machines, coverage } = this.#options;
    world.clock.schedule(OPERATOR_MS, () => {
      for (const machine of machines) {
        if (machine.isDataEndangered || !machine.program?.hasOfflineDirectory()) continue;
        coverage.count("restarts with an offline directory");
        machine.stop();
      }
      this.#restartOffline();
    });
  }
}
