// A worker that waits for the isolation level of its group.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Connections } from "../../cluster/connections.ts";
import { RecordEvents } from "../../consumer/records/record_events.ts";
import { FakeCluster } from "../../testing/fake_cluster.ts";
import type { Warning } from "../../warning.ts";
import { queueRunSettings } from "../options.ts";
import { QueueHandlers, type QueueHandlersOptions } from "./handlers.ts";

const test = suite("queue/isolation");

/** A worker that has joined its group, and whose broker then stops responding. */
function start() {
  const fake = new FakeCluster();
  fake.frozen.add(1);
  const warnings: Warning[] = [];
  const cluster = new Connections({
    ...fake.ports(),
    bootstrap: [...fake.addresses.values()],
    onWarning: (warning) => void warnings.push(warning),
  });
  const stop = new AbortController();
  const handlers = new QueueHandlers({
    ...queueRunSettings({}, new Map()),
    cluster,
    groupId: "workers",
    events: new RecordEvents(cluster, "workers"),
    readsCommitted: true,
    serdes: [],
    stopping: stop.signal,
    freed: () => assert.unreachable("the level is not set"),
    failed: (error: unknown) => assert.unreachable(String(error)),
  } as unknown as QueueHandlersOptions);
  handlers.joined();
  const stuckAfter = async (ms: number): Promise<string[]> => {
    await fake.clock.runUntil(fake.clock.monotonic() + ms);
    return warnings.filter(({ code }) => code === "ODRADEK_STUCK").map(({ message }) => message);
  };
  return { handlers, stop, stuckAfter };
}

test("a worker that cannot set the level warns once, and is stuck", async () => {
  const { handlers, stuckAfter } = start();
  assert.equal([await stuckAfter(4000), handlers.isStuck], [[], false]);
  const [message = ""] = await stuckAfter(2000);
  assert.match(message, /no records until.*share.isolation.level.*isolationLevel: "group"/);
  assert.equal([handlers.isStuck, handlers.capacity], [true, 0]);
  assert.equal(await stuckAfter(120_000), [message]);
});

test("a worker that has stopped does not warn", async () => {
  const { stop, stuckAfter } = start();
  await stuckAfter(1000);
  stop.abort();
  assert.equal(await stuckAfter(10_000), []);
});

test.run();
