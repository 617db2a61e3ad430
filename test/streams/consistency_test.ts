// State that no longer matches its offsets: resets, torn copies, foreign records and damaged files.
// Runs in test:full.

import { readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type CommittedOffset, headerText, json, Rejected, topic } from "@odradek/client";
import { letterOf } from "@odradek/operations/dead_letters/letter";
import { writeGroupOffsets } from "@odradek/operations/groups/kinds";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { aggregate, store, topology, tumbling } from "@odradek/streams";
import { StateDatabase } from "@odradek/streams/storage/sqlite";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import {
  A,
  CHANGELOG,
  countsOf,
  D,
  INPUT,
  metricOf,
  OUTPUT,
  rerouted,
  StreamsFixture,
} from "./fixture.ts";

const test = suite("streams/consistency");
const { run } = StreamsFixture;
const ACCEPTING = { acceptStateUntil: "9999-01-01" };
const FIRST = { topic: INPUT.name, partition: 0 };

function reset(f: StreamsFixture, offset: number): Promise<void> {
  return writeGroupOffsets(f.admin, { groupId: "app", type: "classic" }, [{ ...FIRST, offset }]);
}

for (const storage of ["memory", "disk"]) {
  test(`state in ${storage} that is newer than the offsets is rolled back, permanently`, () =>
    run(async (f) => {
      const options = storage === "disk" ? { stateDirectory: f.stateDirectory } : {};
      await f.prepare([A, "b"], options);
      const offsets = await f.admin.listGroupOffsets("app");
      await f.write([A, D, { key: "b", value: null }]);
      await f.prepare([], options);
      await f.copy(offsets);
      const next = await f.running(options);
      assert.equal(await countsOf(f, next), { a: 2, d: 1 });
      assert.match(`${next.warned("ODRADEK_STATE_MISMATCH")}`, "Rolling it back");
      await next.kafka.close();
      const last = await f.running();
      assert.equal([await countsOf(f, last), last.warnings], [{ a: 2, d: 1 }, []]);
    }));
}

const COMPACTING = {
  "log.cleaner.backoff.ms": 1000,
  "log.retention.check.interval.ms": 1000,
  "log.cleaner.min.cleanable.ratio": 0,
  "log.cleaner.dedupe.buffer.size": 2_000_000,
};

for (const obstacle of ["compaction", "a commit without checksums"]) {
  test(`${obstacle} prevents a rollback, until the state is accepted once`, () =>
    run(async (f) => {
      await f.prepare([A]);
      const offsets = await f.admin.listGroupOffsets("app");
      await f.prepare([A]);
      if (obstacle === "compaction") {
        const set = { "max.compaction.lag.ms": "1000", "segment.ms": "1000" };
        await f.admin.alterConfigs([{ type: "topic", name: CHANGELOG, set }]);
        await f.scenario.until(async () => !(await f.output(1, CHANGELOG)).includes("0,,0:1"));
        await f.copy(offsets);
      } else await f.copy(offsets, (text) => text.replace(/("store",\d+),-?\d+/, "$1"));
      const expired = f.start({ acceptStateUntil: "1970-01-01" });
      assert.match(`${await expired.ended}`, /changelog-0 is not that of.*acceptStateUntil.*reset/);
      await f.prepare([], ACCEPTING);
      assert.equal(await countsOf(f, await f.running()), { a: 3 });
    }, COMPACTING));
}

for (const [name, options] of Object.entries({
  directly: {},
  "through a repartition": { topology: rerouted() },
})) {
  test(`a reset of an input that is counted ${name} is reported, and can be undone`, () =>
    run(async (f) => {
      await f.write([A, A]);
      const first = await f.running(options);
      await f.output(2);
      await first.kafka.close();
      await reset(f, 0);
      assert.match(`${await f.start(options).ended}`, "letters-0 was moved from 2 to 0");
      await reset(f, 2);
      await f.prepare([], options);
      await f.write([A, A]);
      await reset(f, 3);
      const skipping = await f.running(options);
      assert.equal(await countsOf(f, skipping), { a: 3 });
      assert.match(`${skipping.warned("ODRADEK_STATE_MISMATCH")}`, "from 2 to 3");
      await skipping.kafka.close();
      await f.admin.alterGroupOffsets("app", [{ ...FIRST, offset: 0 }]);
      assert.match(`${await f.start(options).ended}`, "a tool or consumer has set the offset");
      await f.admin.deleteGroupOffsets("app", [FIRST, { ...FIRST, partition: 1 }]);
      assert.match(`${await f.start(options).ended}`, 'no offset of "letters"');
      assert.equal(await f.output(3), ["a1", "a2", "a3"]);
    }));
}

test("a copy of a repartition topic is used only if it has exactly the committed records", () =>
  run(async (f) => {
    const failing = (): never => assert.unreachable("down") as never;
    const fill = async (count: number): Promise<CommittedOffset[]> => {
      await f.write([A]);
      const { kafka } = f.start({ topology: rerouted({}, failing) });
      await f.output(count, "app-again-repartition");
      await kafka.close();
      return await f.admin.listGroupOffsets("app");
    };
    const [earlier, later] = [await fill(1), await fill(2)];
    const options = { topology: rerouted() };
    await f.copy(earlier);
    assert.match(`${await f.start(options).ended}`, "repartition-0 is newer than the offsets");
    await f.copy(later, (text) => text.replace('{"0":3', '{"0":5'));
    assert.match(`${await f.start(options).ended}`, "repartition-0 lacks unprocessed records");
    await f.copy(later);
    assert.equal(await countsOf(f, await f.running(options)), { a: 2 });
  }));

test("foreign changelog records are skipped or undone, and a foreign changelog is rejected", () =>
  run(async (f) => {
    await f.prepare([A]);
    await f.write([A, { key: "a@0,0", value: null, partition: 0 }], CHANGELOG);
    const next = await f.running();
    assert.equal(await countsOf(f, next), { a: 1 });
    assert.match(`${next.warned("ODRADEK_STATE_MISMATCH")}`, /did not write.*Rolling it back/);
    assert.is(metricOf(next, "state_mismatches_total"), 2);
    const name = "java-count-changelog";
    await f.admin.createTopics([{ name, partitions: 2, configs: { "cleanup.policy": "compact" } }]);
    await f.write([A], name);
    const other = topology("java").on(INPUT, { count: store("count") }, () => undefined);
    assert.match(`${await f.start({ topology: other }).ended}`, "another application id");
  }));

test("a commit in a newer format stops the instance", () =>
  run(async (f) => {
    await f.admin.alterGroupOffsets("app", [
      { ...FIRST, offset: 0, metadata: "odradek-streams/2 " },
    ]);
    assert.match(`${await f.start().ended}`, "has format 2");
  }));

test("the dead letter of a window has its bounds, and is not one to resend", () =>
  run(async (f) => {
    const sums = aggregate("sums", {
      window: tumbling({ sizeMs: 10, graceMs: 0 }),
      value: json<number>(),
      initial: () => 0,
      add: (sum) => sum + 1,
      onClose: () => Promise.reject(new Rejected("down")),
    });
    await f.scenario.create("dead");
    await f.write([11, 25].map((timestamp) => ({ key: A, value: "", timestamp })));
    const summing = topology("app").on(INPUT, { sums }, (_, { state }) => state.sums.add());
    f.start({ topology: summing, run: { deadLetters: "dead" } });
    assert.equal(await f.output(1, "dead"), ["1"]);
    const batches = await Array.fromAsync(
      f.scenario.operator.read(topic("dead"), { until: "end" }),
    );
    const [record] = batches.flatMap((batch) => [...batch]);
    assert.ok(record);
    const headers = ["state", "start", "end"].map((one) =>
      headerText(record, `__dlq.streams.${one}`),
    );
    assert.equal(headers, ["sums", "10", "20"]);
    assert.ok(letterOf({ ...record, key: null })?.isCallback);
  }));

function flip(path: string, find: (bytes: Buffer) => number): void {
  const bytes = readFileSync(path);
  const at = find(bytes);
  bytes.writeUInt8(bytes.readUInt8(at) ^ 8, at);
  writeFileSync(path, bytes);
}

const DAMAGE: Record<string, (path: string) => void> = {
  "a truncation": (path) => truncateSync(path, 5000),
  "a flipped bit in a value": (path) => flip(path, (bytes) => bytes.indexOf("1234567")),
  "a flipped bit in the index": (path) => flip(path, (bytes) => bytes.lastIndexOf("Karl")),
  "a newer format": (path) => flip(path, () => 63),
};

for (const [name, damage] of Object.entries(DAMAGE)) {
  test(`a file with ${name} is rebuilt, although the handler ignores errors`, () =>
    run(async (f) => {
      const cents = store<number>("cents");
      const adding = topology("app").on(INPUT, { cents }, (_, { state, send }) => {
        try {
          state.cents.set((state.cents.get() ?? 1234566) + 1);
          send(OUTPUT, { value: `${state.cents.get()}` });
        } catch {
          send(OUTPUT, { value: "lost" });
        }
      });
      const options = { topology: adding, stateDirectory: f.stateDirectory };
      await f.prepare(["Karl"], options);
      damage(join(f.stateDirectory, "app.sqlite"));
      await f.write(["Karl"]);
      const next = await f.running(options);
      assert.equal(await f.output(2), ["1234567", "1234568"]);
      assert.match(`${next.warned("ODRADEK_STATE_DISCARDED")}`, "app.sqlite");
    }));
}

test("a large file is verified beyond the start, and rebuilt if its last row is hidden", () =>
  run(async (f) => {
    const options = { stateDirectory: f.stateDirectory };
    const path = join(f.stateDirectory, "app.sqlite");
    await f.prepare([A], options);
    const database = new StateDatabase(path, () => undefined);
    database.open("unassigned");
    database.use((sql) =>
      sql.exec(`
        WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 120000)
        INSERT INTO state3 (key, time, sequence) SELECT iif(i < 120000, '', 'Karl'), i, 0 FROM n`),
    );
    database.close();
    flip(path, (bytes) => bytes.lastIndexOf("Karl"));
    const next = f.start(options);
    const requests: number[] = [];
    next.faultOf = (key) => (next.warnings.length === 0 && requests.push(key), 0);
    await f.scenario.until(() => next.warned("ODRADEK_STATE_DISCARDED").length > 0);
    assert.ok(requests.includes(JoinGroup.key));
    await f.write([A]);
    assert.equal(await f.output(2), ["a1", "a2"]);
  }));

test.run();
