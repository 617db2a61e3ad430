// Numbering and rotation of the audit file, and a disk that fails or hangs.

import {
  appendFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { LineQueue, lineQueueMemory } from "@odradek/network/output/line_queue";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { AuditFile } from "./audit_file.ts";
import { AuditSink } from "./audit_sink.ts";

const test = suite("the audit file");
const EVENT = Buffer.from('{"api":"A"}\n');
let directory: string;

test.before.each(() => {
  directory = join(mkdtempSync(join(tmpdir(), "odradek-audit-")), "audit");
});
test.after.each(() => rmSync(join(directory, ".."), { recursive: true }));

function newSink(fileBytesMax = 1 << 30): AuditSink {
  const pruneFailed = (error: unknown) => assert.unreachable(String(error));
  return new AuditSink({ directory, nodeId: 1, fileBytesMax, filesMax: 2, pruneFailed });
}

const paths = () =>
  readdirSync(directory)
    .sort()
    .map((name) => join(directory, name));

/** The complete lines of each file. */
function contents(): { seq: number; api: string; lost?: number }[][] {
  return paths().map((path) =>
    readFileSync(path, "utf8")
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line)),
  );
}

const numbers = () => contents().map((events) => events.map(({ seq }) => seq));

async function until(condition: () => boolean): Promise<void> {
  for (let i = 0; i < 12_000 && !condition(); i++) await delay(5);
  assert.ok(condition(), String(condition));
}

test("numbers continue across restarts and rotations, in private files", async () => {
  for (let run = 0; run < 3; run++) {
    const sink = newSink(40);
    for (let i = 0; i < 3; i++) await sink.write(EVENT);
  }
  assert.equal(numbers(), [[7, 8], [9]]);
  assert.equal(
    [directory, ...paths()].map((path) => statSync(path).mode & 0o777),
    [0o700, 0o600, 0o600],
  );
});

test("a torn line or a deleted directory starts a new file, and no number is reused", async () => {
  await newSink().write(EVENT);
  appendFileSync(paths()[0] ?? "", '{"seq":2,"ap');
  const sink = newSink();
  await sink.write(EVENT);
  assert.equal(numbers(), [[1], [3]]);
  rmSync(directory, { recursive: true });
  await sink.write(EVENT);
  assert.equal(numbers(), [[4]]);
});

test("a flush at exit does not duplicate the write in flight", async () => {
  const sink = newSink();
  await sink.write(EVENT);
  const inFlight = sink.write(EVENT);
  sink.writeSync(EVENT);
  await inFlight;
  assert.equal(numbers(), [[1, 2]]);
});

for (const fault of ["fails", "hangs"]) {
  test(`while the disk ${fault}, events are queued, then dropped and counted`, async () => {
    const [sink, memory] = [newSink(), lineQueueMemory()];
    const repaired = Promise.withResolvers<void>();
    const write = sink.write.bind(sink);
    if (fault === "fails") writeFileSync(directory, "");
    else sink.write = (bytes) => repaired.promise.then(() => write(bytes));
    const logged: unknown[] = [];
    const log = (line: unknown): void => void logged.push(line);
    const logger = { info: log, warn: log, error: log };
    const hungMs = fault === "hangs" ? 1 : 600_000;
    const file = new AuditFile({ nodeId: 1, memory, sink, logger, retryMs: 5, hungMs });
    await until(() => file.isFailing);
    assert.match(String(logged), fault === "hangs" ? "has not completed" : "EEXIST");
    const large = `${JSON.stringify({ api: "A", padding: "x".repeat(400_000) })}\n`;
    for (let i = 0; i < 5; i++) new LineQueue(memory).write(large);
    assert.equal([file.written, file.dropped], [0, 3]);
    rmSync(directory, { force: true });
    repaired.resolve();
    await until(() => file.written === 4);
    file.recordStop();
    await until(() => file.written === 5 && !file.isFailing);
    const events = contents()
      .flat()
      .map(({ seq, api }) => `${seq} ${api}`);
    assert.equal(events, ["1 Start", "2 A", "3 A", "7 Lost", "8 Stop"]);
    assert.is(file.dropped, 3);
  });
}

test.run();
