// Mirrors without stored progress, as release 0.4.0 left them, and a broker of that release.
// Runs in test:full.

import { CheckMirror, PollMirror } from "@odradek/protocol/messages/odradek/mirrors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { assertFails, scenariosOf } from "./scenario.ts";
import type { Site } from "./site.ts";

const test = suite("upgrade of a link");
const scenario = scenariosOf(test);
const TABLE = {
  "cleanup.policy": "compact",
  "internal.segment.bytes": "200",
  "min.cleanable.dirty.ratio": "0.01",
  "delete.retention.ms": "40000",
};

/** Restarts a mirror that is older than its tombstones, while the source compacts new records. */
async function upgrade(a: Site, b: Site, { downMs = 0 } = {}): Promise<void> {
  b.edit(PollMirror, (response) => ({ ...response, partitions: [] }));
  await b.mirror(a);
  await b.pass(45_000);
  await a.produce("a");
  await b.pass(2000);
  await b.restart(1, async () => {
    b.edit(PollMirror, (response) => response);
    await a.produce("bbbbbbcd");
    await a.eventually(() => assert.ok((a.leader().log.compactedTo ?? 0) > 4));
    await a.pass(downMs);
  });
}

const LIMITED = { configs: { ...TABLE, "message.timestamp.after.max.ms": "5000" } };
scenario("the source's timestamp limit replaces missing progress", LIMITED, async (a, b) => {
  await upgrade(a, b);
  await b.catchUp(a);
});

scenario("a long upgrade may still have missed tombstones", LIMITED, async (a, b) => {
  await upgrade(a, b, { downMs: 40_000 });
  await b.reports(/halted.*tombstones/);
});

scenario("a timestamp without a tight limit proves nothing", { configs: TABLE }, async (a, b) => {
  await upgrade(a, b);
  await b.reports(/halted.*tombstones/);
});

scenario("one outdated broker stops a plan", { b: { brokers: 2 } }, async (a, b) => {
  const untagged = { bytesToCopy: -1, replicationFactor: -1, acls: null, mirrors: null };
  b.edit(CheckMirror, (one) => (one.bytesToCopy < 0 ? one : { ...one, ...untagged }));
  await assertFails(b.mirror(a), /a rolling upgrade starts from 0.5.0/);
});

test.run();
