// Switches two clusters there and back under load. In the middle round, the primary is killed.

import { type NewTopic, unwrap } from "@odradek/client";
import { eventually, until, untilClear } from "../../../harness/wait.ts";
import { endOffsets } from "../../checks/offsets.ts";
import { type Fault, inject } from "../../faults/fault.ts";
import { kill } from "../../faults/processes.ts";
import { allNodes } from "../../faults/victims.ts";
import type { Run } from "../../run.ts";
import { type Plan, scenario } from "../../scenario.ts";
import { connectTo } from "../../site.ts";
import { Batches, type Writing } from "../../workloads/batches/batches.ts";
import { readIds } from "../../workloads/batches/values.ts";
import { command } from "../commands.ts";
import { LINK, type SwitchSite, type SwitchSites, startSwitchSites } from "./switch_sites.ts";

const PARTITIONS = 3;
const ORDERS: NewTopic = { name: "orders", partitions: PARTITIONS };
const EVENTS: NewTopic = { name: "events", partitions: PARTITIONS };
const PRODUCERS = [{}, { transactionalId: "first" }, { transactionalId: "second" }];
/** One step of this writes 1 MB. */
const FILL = { topics: [EVENTS], records: 100, valueBytes: 10_000, producers: [{}] };
const PROGRESS_RECORDS = 2000;
const CATCH_UP_MS = 600_000;
const GROUP = "billing";

export const MIRROR_SWITCH = scenario({
  name: "mirror-switch",
  purpose: "Switches two secured clusters there and back under load, once after a kill",
  needs: ["MinIO"],
  flags: {
    rounds: { default: 3, short: 1, help: "the number of switches there and back" },
    mb: { default: 200, short: 8, help: "the initial MB; it needs ten times that on disk" },
    "meanwhile-mb": { default: 100, short: 2, help: "the MB written while one cluster is down" },
  },
  plan({ rounds, mb, "meanwhile-mb": meanwhileMb }): Plan<SwitchSites> {
    const load = new Batches({
      name: "switch",
      topics: [ORDERS, EVENTS],
      producers: PRODUCERS,
      records: 15,
      valueBytes: 40,
      readMsMax: CATCH_UP_MS,
    });
    return {
      deploy: startSwitchSites,
      workloads: [load],
      async faults(run) {
        const [east, west] = [run.deployment, run.deployment.peer];
        const switches = new Switches(run, load);
        await load.write(east, { ...FILL, steps: mb });
        await eventually(() => command(run, west, [`mirror create --link ${LINK} --execute`]));
        await switches.catchUp(east, west);
        for (let round = 0; round < rounds; round++) {
          if (round === Math.floor(rounds / 2)) await switches.failOver(east, west, meanwhileMb);
          else await switches.switchOver(east, west);
          await switches.switchOver(west, east);
          for (const site of [east, west]) await command(run, site, ["backup create"]);
        }
        await command(run, west, [`mirror verify --link ${LINK}`]);
        for (const site of [east, west]) await switches.check(site);
        await switches.replay(east);
      },
      // The fence and the kill make writes fail. `Switches` judges their errors.
      writesMayFail: true,
    };
  },
});

class Switches {
  readonly #run: Run<SwitchSites>;
  readonly #load: Batches;
  /** The topics in which a failback has saved the records that the mirror lacked. */
  readonly #saved: NewTopic[] = [];

  constructor(run: Run<SwitchSites>, load: Batches) {
    [this.#run, this.#load] = [run, load];
  }

  async switchOver(old: SwitchSite, next: SwitchSite): Promise<void> {
    const { verdicts } = this.#run;
    await using before = connectTo(old.operator);
    await using after = connectTo(next.operator);
    const [offset = 0] = await this.#endOffsets(old);
    const position = { topic: ORDERS.name, partition: 0, offset };
    (await before.admin.alterGroupOffsets(GROUP, [position])).forEach(unwrap);
    const errors = await this.#underLoad(old, () => this.#reverse(old, next), {
      failsOnAbort: true,
    });
    const isFenced = errors.filter((error) => /is fenced/.test(error)).length === PRODUCERS.length;
    verdicts.add(`the fence stops the producers of ${old.name}`, isFenced, errors.join("; "));
    const [ends, copied] = [await this.#endOffsets(old), await this.#endOffsets(next)];
    verdicts.add(`${next.name} has all offsets`, ends.join() === copied.join(), copied.join());
    const committed = (await after.admin.listGroupOffsets(GROUP))[0]?.offset;
    verdicts.add("the group continues there", committed === offset, `${committed} of ${offset}`);
    await this.catchUp(next, old);
  }

  /** Loses the primary, and then makes it the mirror of its successor. */
  async failOver(old: SwitchSite, next: SwitchSite, meanwhileMb: number): Promise<void> {
    const [run, load] = [this.#run, this.#load];
    const transferred = (): number =>
      [...old.proxies, ...next.proxies].reduce((sum, one) => sum + one.transferred(), 0);
    let [writtenBefore, transferredBefore] = [0, 0];
    const hold = async (): Promise<void> => {
      await command(run, next, [`mirror failover --link ${LINK} --allow-data-loss --execute`]);
      [writtenBefore, transferredBefore] = [load.bytes, transferred()];
      await load.write(next, { ...FILL, steps: meanwhileMb });
    };
    await inject(run, this.#loseAheadOfMirror(old, next), { hold, inSyncMsMax: false });
    const errors = await this.#underLoad(next, async () => {
      const output = await this.#reverse(old, next, "--save-diverged");
      const names = new Set(output.match(/\w+\.diverged-[0-9a-f]{8}/g));
      for (const name of names) this.#saved.push({ name, partitions: PARTITIONS });
    });
    run.verdicts.none(`no write to ${next.name} fails during the failback`, errors);
    await this.catchUp(next, old);
    const written = (load.bytes - writtenBefore) / 1e6;
    const moved = (transferred() - transferredBefore) / 1e6;
    const isDifference = moved >= written && moved <= 1.05 * written + 20;
    const seen = `${moved.toFixed(1)} MB transferred, ${written.toFixed(1)} MB written meanwhile`;
    run.verdicts.add("the failback copies only the difference", isDifference, seen);
  }

  async catchUp(primary: SwitchSite, mirror: SwitchSite): Promise<void> {
    const wanted = await this.#endOffsets(primary);
    const lag = async (): Promise<string | undefined> => {
      const ends = await this.#endOffsets(mirror);
      return ends.every((end, i) => end >= (wanted[i] ?? 0)) ? undefined : `${ends} of ${wanted}`;
    };
    await untilClear(`${mirror.name} to catch up`, lag, CATCH_UP_MS);
    await eventually(() => command(this.#run, mirror, ["mirror status"]));
  }

  /** Before the replay, each record of the lost primary is either in its topic or saved. */
  async check(site: SwitchSite): Promise<void> {
    const [run, { movable }] = [this.#run, this.#load];
    await using cluster = connectTo(site.operator);
    await (await run.checkpoint())(cluster, `the reader of ${site.name}`);
    const kept = await readIds(cluster, [ORDERS, EVENTS]);
    const saved = await readIds(cluster, this.#saved);
    const all = new Set([...kept, ...saved]);
    const what = `${site.name} has the ${movable.size} last records of the lost primary`;
    run.verdicts.none(what, [...movable.difference(all)]);
    run.verdicts.add("some were saved", saved.length > 0, `${saved.length}`);
    run.verdicts.add("none occurs twice", all.size === kept.length + saved.length, `${all.size}`);
    await command(run, site, ["backup verify"]);
    await command(run, site, ["mirror status"]);
  }

  /** The final read then has to find the saved records in their topics. */
  async replay(site: SwitchSite): Promise<void> {
    for (const { name } of this.#saved) {
      await command(this.#run, site, [`mirror replay --topic ${name} --execute`]);
    }
  }

  /** Kills all nodes under load. The mirror lacks their last records, and a backup has them. */
  #loseAheadOfMirror(old: SwitchSite, next: SwitchSite): Fault<SwitchSites> {
    return async (run) => {
      const gone = new AbortController();
      const limits = { signal: gone.signal, abandon: gone.signal };
      const writing = this.#load.write(old, { ...limits, intervalMs: 100, isMovable: true });
      const killing = async () => {
        await this.#advance();
        await command(run, next, [`mirror pause --link ${LINK}`]);
        await this.#advance();
        await command(run, old, ["backup create"]);
        return await kill(allNodes(old))(run);
      };
      const [fault] = await Promise.all([killing().finally(() => gone.abort()), writing]);
      return fault;
    };
  }

  /** Returns the errors that have stopped producers. */
  async #underLoad(
    site: SwitchSite,
    work: () => Promise<unknown>,
    writing: Partial<Writing> = {},
  ): Promise<string[]> {
    const stopping = new AbortController();
    const errors = this.#load
      .write(site, { ...writing, signal: stopping.signal, intervalMs: 100 })
      .then(
        () => [],
        (error: AggregateError) => error.errors.map(String),
      );
    await this.#advance()
      .then(work)
      .finally(() => stopping.abort());
    return await errors;
  }

  async #advance(): Promise<void> {
    const target = this.#load.records + PROGRESS_RECORDS;
    await until("the producers make progress", () => this.#load.records >= target);
  }

  #reverse(old: SwitchSite, next: SwitchSite, ...more: string[]): Promise<string> {
    const source = old.connection.map((word) => word.replace(/^--/, "--source-"));
    const line = `mirror reverse --link ${LINK} --execute`;
    return command(this.#run, next, [line, ...source, ...more]);
  }

  async #endOffsets(site: SwitchSite): Promise<number[]> {
    await using cluster = connectTo(site.operator);
    return await endOffsets(cluster, [ORDERS, EVENTS, ...this.#saved]);
  }
}
