// odradek perf workload at tiny rates, against a broker in this process.
// Runs in test:full.
// Runs nightly.

import type { WorkloadResult } from "@odradek/cli/perf/workload/result";
import { run } from "@odradek/cli/program";
import { isUnderNohup } from "@odradek/cli/signals";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import { startBroker, type TestBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";

const test = suite<{ broker: TestBroker }>("odradek perf workload");

test.before(async (context) => {
  context.broker = await startBroker();
});
test.after(({ broker }) => broker.close());

/** Every run must leave no topic and no group behind. */
async function perf(broker: TestBroker, flags: string, terminal = new MemoryTerminal()) {
  const common = `perf workload --bootstrap-server ${broker.address} --warmup 0.1 --duration 0.4`;
  const code = await run(`${common} --rate-factor 0.02 ${flags}`.trim().split(" "), terminal);
  for (const command of ["topics", "groups"]) {
    const listed = new MemoryTerminal();
    assert.is(await run([command, "--list", "--bootstrap-server", broker.address], listed), 0);
    assert.not.match(listed.output, "odradek-perf");
  }
  return { code, output: terminal.output, remarks: terminal.remarks.join("\n") };
}

function resultsOf(output: string): (WorkloadResult & { limitedBy: string | null })[] {
  return JSON.parse(output).workloads;
}

test("--json reports rates, latencies and broker cost of each workload", async ({ broker }) => {
  const flags = `--workload lz4,backlog --backlog-mb 0.2 --broker-pid ${process.pid} --json`;
  const { code, output, remarks } = await perf(broker, `${flags} --duration 1.5`);
  assert.is(code, 0, remarks);
  const [lz4, backlog] = resultsOf(output);
  assert.equal([lz4?.workload, lz4?.targetRecordsPerSecond], ["lz4", 800]);
  assert.ok(lz4?.ackMs && lz4.endToEndMs && lz4.broker && lz4.batchesPerSecond > 0, output);
  assert.ok(lz4.batchesPerSecond <= lz4.recordsPerSecond && lz4.broker.memoryMb > 1, output);
  assert.is(Math.round((backlog?.backlogMbPerSecond ?? 0) * (backlog?.seconds ?? 0) * 10), 2);
  assert.match(remarks, "may be read from the page cache");
});

test("properties without effect are rejected, without their values", async ({ broker }) => {
  for (const [property, message] of [
    ["linger.ms=77", "--workload determines linger.ms"],
    ["batch.sise=secret", "did you mean batch.size"],
  ] as const) {
    const { code, remarks } = await perf(broker, `--command-property ${property}`);
    assert.is(code, 1);
    assert.match(remarks, message);
    assert.not.match(remarks, "secret");
  }
});

test("a slow Produce response shows in the latency", async () => {
  await using broker = await startBroker();
  broker.delay("Produce", 100, 1000);
  const { output } = await perf(broker, "--workload fan-out --json");
  assert.ok((resultsOf(output)[0]?.ackMs?.p50 ?? 0) >= 99, output);
});

test("the factors add partitions and idle clients; the text has each result", async (context) => {
  const flags = "--workload fan-out --partition-factor 2 --connection-factor 2";
  const { code, output } = await perf(context.broker, flags);
  assert.is(code, 0);
  assert.match(output, /^fan-out, .* s\n +throughput .* of 40 records\/s.*\n +ack latency +p50 /);
});

test("a rate that the client cannot generate is reported", async ({ broker }) => {
  const flags = "--workload lz4 --rate-factor 1000 --warmup 0 --duration 0.2 --json";
  const { output, remarks } = await perf(broker, flags);
  assert.is(resultsOf(output)[0]?.limitedBy, "client");
  assert.match(remarks, "this client could not keep up");
});

test("Ctrl-C ends the run and deletes its topics", async ({ broker }) => {
  const stop = new AbortController();
  const terminal = new MemoryTerminal();
  terminal.interruption = () => stop.signal;
  terminal.status = (line) => {
    if (/^fan-out: measuring, [1-9]\d* records, \d+ s left$/.test(line)) stop.abort();
  };
  const { code, remarks } = await perf(broker, "--workload fan-out --duration 600", terminal);
  assert.is(code, 130);
  assert.match(remarks, /^Deleting the odradek-perf-\* topics and groups\..*\nInterrupted$/);
});

test("Ctrl-C does not wait for unacknowledged records", async () => {
  await using broker = await startBroker();
  broker.delay("Produce", 28_000, 1000);
  const terminal = new MemoryTerminal();
  const stop = new AbortController();
  terminal.interruption = () => stop.signal;
  terminal.status = (line) => {
    if (line.startsWith("lz4: warming up")) stop.abort();
  };
  const { remarks } = await perf(broker, "--workload lz4 --warmup 600", terminal);
  assert.match(remarks, /^Deleting the odradek-perf-\* topics and groups\..*\nInterrupted$/);
});

test("SIGHUP ends the run and deletes its topics", async ({ broker }) => {
  const terminal = new MemoryTerminal();
  terminal.status = (line) => {
    if (line.startsWith("fan-out: measuring")) process.emit("SIGHUP", "SIGHUP");
  };
  const { code } = await perf(broker, "--workload fan-out --duration 5", terminal);
  assert.is(code, isUnderNohup() ? 0 : 130);
});

test("a group that is not empty yet is deleted by a later attempt", async ({ broker }) => {
  broker.refuse("DeleteGroups", "NON_EMPTY_GROUP", 2);
  const { code, remarks } = await perf(broker, "--workload lz4");
  assert.is(code, 0);
  assert.not.match(remarks, "Cannot delete");
});

test("an error of the cluster ends the run and deletes its topics", async ({ broker }) => {
  broker.refuse("Produce", "TOPIC_AUTHORIZATION_FAILED");
  const { code, remarks } = await perf(broker, "--workload fan-out --duration 600");
  assert.is(code, 1);
  assert.match(remarks, "odradek acls add");
});

test("transactions are consumed after their commit; a failed one ends the run", async (context) => {
  const { broker } = context;
  const { code, remarks } = await perf(broker, "--workload transactions");
  assert.is(code, 0, remarks);
  broker.refuse("EndTxn", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
  const failed = await perf(broker, "--workload transactions --duration 600");
  assert.is(failed.code, 1);
  assert.match(failed.remarks, /transaction/i);
});

test("invalid flags are rejected with the valid values", async ({ broker }) => {
  for (const [flags, message] of Object.entries({
    "--workload steam": 'Unknown workload "steam": expected stream, services',
    "--duration soon": "from 0.1 to 86400",
    "--partition-factor 1000": "from 1 to 100",
    "--broker-pid 4194304": "Cannot read process 4194304",
    "--replication-factor 3": "eplication factor",
    "--workload backlog --backlog-mb 0.01 --log-dir /no/such/folder": "Cannot evict the backlog",
  })) {
    const { code, remarks } = await perf(broker, flags);
    assert.is(code, 1, flags);
    assert.match(remarks, message);
  }
});

test.run();
