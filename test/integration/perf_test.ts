// odradek perf against a node: the lines of Kafka's performance tools, with numbers that add up.
// Runs in test:full.

import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite("odradek perf");

interface Asked {
  readonly code: number;
  readonly lines: readonly string[];
  readonly remarks: readonly string[];
}

async function withNode(use: (ask: (...args: string[]) => Promise<Asked>) => Promise<void>) {
  await using node = await startBroker();
  await use(async (...args) => {
    const terminal = new MemoryTerminal();
    const code = await run([...args, "--bootstrap-server", node.address], terminal);
    const lines = terminal.output.split("\n").slice(0, -1);
    return { code, lines, remarks: terminal.remarks };
  });
}

test("perf produce, perf consume and perf e2e tell of the records that went through", () =>
  withNode(async (ask) => {
    const topic = ["--topic", "t"];
    assert.is((await ask("topics", "--create", ...topic, "--partitions", "2")).code, 0);
    const sizes = ["--num-records", "2000", "--record-size", "100"];
    const properties = ["--command-property", "acks=1"];
    const sent = await ask("perf", "produce", ...topic, ...sizes, ...properties);
    assert.equal([sent.code, sent.remarks], [0, []]);
    assert.is(
      (sent.lines.at(-1) ?? "").replaceAll(/\d+\.\d{6}/g, "R").replaceAll(/\d+\.\d\d/g, "F")
        .replaceAll(/\d+ ms/g, "N ms"),
      "2000 records sent, R records/sec (F MB/sec), F ms avg latency, F ms max latency, " +
        "N ms 50th, N ms 95th, N ms 99th, N ms 99.9th.",
    );
    const got = await ask("perf", "consume", ...topic, "--num-records", "2000");
    assert.is(got.code, 0);
    assert.is(
      got.lines[0],
      "start.time, end.time, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, " +
        "rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec",
    );
    const columns = got.lines[1]?.split(", ") ?? [];
    assert.match(columns[0] ?? "", /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:\d{3}$/);
    assert.equal([columns.length, columns[2], columns[4]], [10, "0.1907", "2000"]);
    const through = await ask("perf", "e2e", ...topic, "--num-records", "3", "--record-size", "9");
    assert.is(through.code, 0);
    assert.match(
      through.lines.join("\n"),
      /^0\t[\d.]+\nAvg latency: \d+\.\d{4} ms\nPercentiles: 50th = \d+, 99th = \d+, 99\.9th = \d+$/,
    );
    const more = ["--num-records", "9999", "--timeout", "1000"];
    const few = await ask("perf", "consume", ...topic, ...more);
    assert.match(
      few.lines[1] ?? "",
      /^WARNING: No records received for 1000 ms: stopped after 20\d\d/,
    );
    const wrong = await ask("perf", "produce", ...topic, "--num-records", "1");
    assert.equal(wrong.remarks, [
      "Specify exactly one of --record-size, --payload-file and --payload-monotonic",
    ]);
  }));

test("perf produce writes in transactions", () =>
  withNode(async (ask) => {
    const records = ["--num-records", "300", "--record-size", "10", "--throughput", "1000"];
    const topic = ["--topic", "t"];
    const asked = ["--transactional-id", "perf", "--transaction-duration-ms", "50"];
    const sent = await ask("perf", "produce", ...topic, ...records, ...asked);
    assert.equal([sent.code, sent.remarks], [0, []]);
    assert.match(sent.lines.at(-1) ?? "", /^300 records sent/);
    // Each commit has written a marker.
    const [end = ""] = (await ask("get-offsets", ...topic)).lines;
    assert.ok(Number(end.split(":")[2]) > 301, end);
  }));

test("perf takes Kafka's flags for properties, keys, headers and times", () =>
  withNode(async (ask) => {
    const perf = (line: string) => ask("perf", ...line.split(" "), "--topic", "t");
    const sent = await perf(
      "produce --num-records 3 --payload-monotonic --producer-props acks=1 linger.ms=0 " +
        "--key-distribution range --record-key-range 2",
    );
    assert.equal([sent.code, sent.remarks], [0, []]);
    const got = await perf("consume --num-records 3 --hide-header --date-format HH.mm");
    assert.match(got.lines[0] ?? "", /^\d\d\.\d\d, \d\d\.\d\d, /);
    const e2e = "e2e --num-records 1 --record-size 1 --record-key-size 3 --num-headers";
    assert.is((await perf(`${e2e} 2 --record-header-key-size 4 --record-header-size -1`)).code, 0);
    assert.match((await perf(`${e2e} 999999999`)).remarks[0] ?? "", /the limit is 4194304$/);
    const { lines } = await ask(
      ...["consume", "--topic", "t", "--from-beginning", "--timeout-ms", "1000"],
      ...["--property", "print.key=true", "--property", "print.headers=true"],
    );
    assert.equal(lines.slice(0, 3).map((line) => line.split("\t")[1]), ["0", "1", "0"]);
    assert.match(lines.at(-1) ?? "", /^[A-Z]{4}:null,[A-Z]{4}:null\t[A-Z]{3}\t[A-Z]$/);
  }));

test.run();
