// The sweeper in simulated time, with a store that counts the objects of each prefix.

import { Fault, nodeId } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { CONFIG_RESOURCE, EMPTY_IMAGE, TIERING_ID_KEY } from "@odradek/metadata";
import { configOf } from "@odradek/metadata/configs/mod";
import { brokerRecord, imageOf, topicRecords, uuidOf } from "@odradek/metadata/testing/image_of";
import {
  completedSweepRecords,
  sweepLedger,
  sweepRecords,
} from "@odradek/metadata/tiering/sweep_ledger";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { StorageOutcome, RemoteTopic } from "@odradek/tiered/contract";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PrefixSweeper } from "./prefix_sweeper.ts";

const test = suite("PrefixSweeper");

const DELAY_MS = 60_000;
const features = { "odradek.tiered.store": 2 };
const prefixOf = (i: number) => ({ topicId: uuidOf(i), tieringId: uuidOf(10_000 + i) });
const PREFIX = prefixOf(1);

/** Broker 2, its store and its controller. */
class SweepFixture {
  readonly objects = new Map<string, number>([[PREFIX.tieringId, 3]]);
  readonly warnings: string[] = [];
  down: "store" | "controller" | undefined;
  #image = imageOf([brokerRecord({ id: 2, features })]);
  readonly #clock = new SimulatedClock();
  readonly #sweeper = new PrefixSweeper({
    nodeId: nodeId(2),
    brokerEpoch: () => 102,
    config: () => configOf({}),
    storage: { sweepPrefix: (prefix) => Promise.resolve(this.#sweep(prefix)) },
    controller: { askApart: (_api, _version, body) => this.#complete(body as never) as never },
    clock: this.#clock,
    logger: { info: () => {}, warn: (line: unknown) => void this.warnings.push(`${line}`) },
  });

  apply(...records: MetadataRecordDraft[]): void {
    this.#image = imageOf(records, this.#image);
    this.#sweeper.metadataChanged(this.#image);
  }

  /** The numbers of non-empty prefixes and of ledger entries after so many delays. */
  async after(delays: number): Promise<number[]> {
    await this.#clock.runUntil(this.#clock.monotonic() + delays * DELAY_MS);
    return [this.objects.size, sweepLedger(this.#image).size];
  }

  #sweep({ tieringId }: RemoteTopic): StorageOutcome<number> {
    if (this.down === "store") return { ok: false, kind: "unavailable", message: "no route" };
    const value = this.objects.get(tieringId) ?? 0;
    this.objects.delete(tieringId);
    return { ok: true, value };
  }

  #complete({ keys }: { keys: string[] }): Promise<{ errorCode: number }> {
    if (this.down === "controller") return Promise.reject(new Fault("network", "no controller"));
    this.apply(...completedSweepRecords(this.#image, keys));
    return Promise.resolve({ errorCode: 0 });
  }
}

test("an entry stays until a later pass finds no late PUT", async () => {
  const fixture = new SweepFixture();
  fixture.apply(...sweepRecords(EMPTY_IMAGE, [PREFIX]));
  assert.equal(await fixture.after(0.5), [1, 1]);
  assert.equal(await fixture.after(1), [0, 1]);
  fixture.objects.set(PREFIX.tieringId, 1);
  assert.equal(await fixture.after(1), [0, 1]);
  assert.equal(await fixture.after(1), [0, 0]);
});

test("thousands of prefixes are swept after outages of the store and the controller", async () => {
  const fixture = new SweepFixture();
  const prefixes = Array.from({ length: 2000 }, (_, i) => prefixOf(i));
  for (const { tieringId } of prefixes) fixture.objects.set(tieringId, 1);
  fixture.down = "store";
  fixture.apply(...sweepRecords(EMPTY_IMAGE, prefixes));
  assert.equal(await fixture.after(2.5), [2000, 20]);
  assert.is(fixture.warnings.length, 2);
  fixture.down = "controller";
  assert.equal(await fixture.after(4), [0, 20]);
  fixture.down = undefined;
  assert.equal(await fixture.after(2), [0, 0]);
});

test("the next broker takes over when the first is fenced", async () => {
  const fixture = new SweepFixture();
  fixture.apply(brokerRecord({ id: 1, features }), ...sweepRecords(EMPTY_IMAGE, [PREFIX]));
  assert.equal(await fixture.after(3), [1, 1]);
  fixture.apply(brokerRecord({ id: 1, features, isFenced: true }));
  assert.equal(await fixture.after(3), [0, 1]);
});

test("an entry waits for a fenced broker, which may write as a stale leader", async () => {
  const fixture = new SweepFixture();
  fixture.apply(brokerRecord({ id: 3, features }), ...sweepRecords(EMPTY_IMAGE, [PREFIX]));
  assert.equal(await fixture.after(1.5), [0, 1]);
  fixture.apply(brokerRecord({ id: 3, features, isFenced: true }));
  assert.equal(await fixture.after(10), [0, 1]);
  fixture.apply(brokerRecord({ id: 3, features }));
  // Its last PUT has two full delays to land, like that of any other leader.
  assert.equal(await fixture.after(2), [0, 1]);
  fixture.objects.set(PREFIX.tieringId, 1);
  assert.equal(await fixture.after(2), [0, 0]);
});

test("the wait for a fenced broker sends no requests, and ends after a day", async () => {
  const fixture = new SweepFixture();
  fixture.apply(
    brokerRecord({ id: 3, features, isFenced: true }),
    ...sweepRecords(EMPTY_IMAGE, [PREFIX]),
  );
  assert.equal(await fixture.after(1.5), [0, 1]);
  fixture.objects.set(PREFIX.tieringId, 1);
  assert.equal(await fixture.after(23 * 60), [1, 1]);
  assert.equal(await fixture.after(65), [0, 0]);
});

test("a prefix that is in use, or not in the ledger, is not swept", async () => {
  const fixture = new SweepFixture();
  fixture.objects.set(prefixOf(2).tieringId, 1);
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: "t" };
  fixture.apply(
    ...topicRecords("t", 1, [{ replicas: [2] }]),
    { type: "ConfigRecord", ...resource, name: "remote.storage.enable", value: "true" },
    { type: "ConfigRecord", ...resource, name: TIERING_ID_KEY, value: PREFIX.tieringId },
    ...sweepRecords(EMPTY_IMAGE, [PREFIX]),
  );
  assert.equal(await fixture.after(3), [2, 1]);
  fixture.apply({ type: "RemoveTopicRecord", topicId: PREFIX.topicId });
  assert.equal(await fixture.after(3), [1, 0]);
});

test.run();
