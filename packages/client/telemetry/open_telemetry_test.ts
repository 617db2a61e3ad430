// The spans of a client, made by an API with the shape of OpenTelemetry's.

import { AsyncLocalStorage } from "node:async_hooks";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { text } from "../serdes/serde.ts";
import { topic } from "../serdes/topic.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { openTelemetry, type OpenTelemetryApi } from "./open_telemetry.ts";

const test = suite("telemetry/open telemetry");
const orders = topic("orders", { value: text });
const invoices = topic("invoices", { value: text });

/** A context knows the number of its span. */
class FakeContext {
  readonly span: number | undefined;

  constructor(span?: number) {
    this.span = span;
  }

  getValue(): undefined {
    return undefined;
  }

  setValue(): this {
    return this;
  }

  deleteValue(): this {
    return this;
  }
}

/** Adds a line for each span that ends: its name, number, parent, links and error. */
function fakeApi(ended: string[]): OpenTelemetryApi {
  const active = new AsyncLocalStorage<FakeContext>();
  const spanOf = (context: unknown): number | undefined => (context as FakeContext).span;
  let spans = 0;
  const startSpan: ReturnType<OpenTelemetryApi["trace"]["getTracer"]>["startSpan"] = (
    name,
    { links },
    parent,
  ) => {
    const number = ++spans;
    const linked = links.map(({ context }) => context.spanId);
    let error = "";
    return {
      number,
      setAttributes: () => undefined,
      setStatus: ({ message }) => void (error = ` failed: ${message}`),
      end: () => void ended.push(`${name} ${number} in ${spanOf(parent)}, links ${linked}${error}`),
    };
  };
  return {
    ROOT_CONTEXT: new FakeContext(),
    context: {
      active: () => active.getStore() ?? new FakeContext(),
      with: (context, work) => active.run(context as FakeContext, work),
    },
    propagation: {
      inject: (context, headers) => {
        const span = spanOf(context);
        if (span !== undefined) headers["traceparent"] = `${span}`;
      },
      extract: (context, { traceparent }) =>
        traceparent === undefined ? context : new FakeContext(Number(traceparent)),
    },
    trace: {
      getTracer: () => ({ startSpan }),
      setSpan: (_, span) => new FakeContext((span as unknown as { number: number }).number),
      getSpanContext: (context) => {
        const span = spanOf(context);
        return span === undefined ? undefined : { traceId: "1", spanId: `${span}`, traceFlags: 1 };
      },
    },
  };
}

test("openTelemetry makes one trace of a record and of what its handler writes", async () => {
  const fake = new FakeCluster();
  fake.addTopic("orders", 1);
  fake.addTopic("invoices", 1);
  const ended: string[] = [];
  const api = fakeApi(ended);
  using propagator = openTelemetry(api);
  assert.is(openTelemetry(api), propagator, "no span is made twice");
  const cluster = fake.cluster({ propagator });
  const producer = cluster.producer();
  await fake.clock.runFor(producer.send(orders, { value: "a table" }));
  const consumer = cluster.consumer("billing");
  const ending = new AbortController();
  const handle = async (_: unknown, { failures }: { readonly failures: number }) => {
    if (failures === 0) throw new Error("no paper");
    await producer.send(invoices, { value: "120 €" });
    ending.abort();
  };
  await fake.clock.runFor(consumer.run(orders, handle, { signal: ending.signal }));
  await fake.clock.runFor(consumer.close());
  const batches = cluster.read(invoices);
  await fake.clock.runFor(batches.next());
  await fake.clock.runFor(batches.return());
  assert.equal(ended, [
    "send orders 1 in undefined, links ",
    "process orders 2 in 1, links  failed: no paper",
    "send invoices 4 in 3, links ",
    "process orders 3 in 1, links ",
    "process invoices 5 in undefined, links 4",
  ]);
  propagator[Symbol.dispose]();
  await fake.clock.runFor(producer.send(orders, { value: "a lamp" }));
  assert.is(ended.length, 5);
});

test("a dead letter belongs to the trace of its record", async () => {
  const fake = new FakeCluster();
  fake.addTopic("orders", 1);
  fake.addTopic("dead", 1);
  const ended: string[] = [];
  using propagator = openTelemetry(fakeApi(ended));
  const cluster = fake.cluster({ propagator });
  const producer = cluster.producer();
  await fake.clock.runFor(producer.send(orders, { value: "a table" }));
  await fake.clock.runFor(producer.send(orders, { value: "a lamp" }));
  const handle = () => {
    throw new Error("no paper");
  };
  const options = { deadLetters: "dead", retry: { maxAttempts: 1 } };
  void cluster.consumer("billing").run(orders, handle, options);
  await fake.clock.runUntil(fake.clock.monotonic() + 6000);
  const written = ended.filter((span) => span.startsWith("send dead"));
  assert.equal(
    written.map((span) => span.replace(/dead \d+/, "dead")),
    ["send dead in 1, links ", "send dead in 2, links "],
  );
});

test("openTelemetry says what it takes", () => {
  assert.throws(() => openTelemetry({} as never), /^Invalid api {}/);
});

test.run();
