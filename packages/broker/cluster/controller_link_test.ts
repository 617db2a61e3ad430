// What clients ask of the controller is held while nobody leads, as long as they wait for it.

import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { allowAll, Dispatch, endpoint, Listener, type Logger } from "@odradek/network";
import { socketPair } from "@odradek/network/testing/memory_sockets";
import type { ErrorName } from "@odradek/protocol/errors";
import { ResponseHeader } from "@odradek/protocol/header";
import { AlterConfigs } from "@odradek/protocol/messages/alter_configs";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DescribeQuorum } from "@odradek/protocol/messages/describe_quorum";
import { Envelope } from "@odradek/protocol/messages/envelope";
import { Refusal } from "@odradek/protocol/refusal";
import { Writer } from "@odradek/protocol/wire/writer";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ControllerLink } from "./controller_link.ts";

const test = suite("controller link");

/** After which this node's quorum thread says that nobody leads. */
const LOOK_MS = 1500;
const ASKED = { principal: { type: "User", name: "ANONYMOUS" }, clientAddress: "", clientId: null };

/** `untilMs`: when a controller leads, which makes every topic. */
function bench(untilMs: number) {
  const clock = new SimulatedClock();
  const asked: number[] = [];
  const lost: number[] = [];
  const served = endpoint(Envelope, {
    handle: async ({ requestPrincipal }, { signal }) => {
      // As in Kafka and 0.4.0, the only version of a principal is 0.
      if (requestPrincipal?.[0] !== 0) throw new Refusal("PRINCIPAL_DESERIALIZATION_FAILURE");
      asked.push(clock.monotonic());
      signal.addEventListener("abort", () => lost.push(clock.monotonic()));
      const lookMs = Math.min(LOOK_MS, Math.max(0, untilMs - clock.monotonic()));
      await new Promise<void>((resolve) => clock.schedule(lookMs, resolve));
      if (clock.monotonic() < untilMs) throw new Refusal("NOT_CONTROLLER");
      return { errorCode: 0, responseData: created() };
    },
    refuse: (_, { code }) => ({ errorCode: code, responseData: null }),
  });
  const logger = {} as Logger;
  const hooks = allowAll;
  const dispatch = new Dispatch({ endpoints: [served], hooks, logger, fatal: assert.unreachable });
  const rest = { limits: { requestBytesMax: 10_000 }, idleMsMax: 600_000, clock, logger };
  const local = new Listener({ name: "local", securityProtocol: "PLAINTEXT", dispatch, ...rest });
  const connect = () => {
    const [near, far] = socketPair();
    local.accept(far);
    return Promise.resolve(near);
  };
  const link = new ControllerLink({
    ...{ clock, connect, clientId: "broker-1", timeoutMs: 30_000 },
    hasGroupDenials: ({ groups }) => groups?.includes("temps") === true,
  });
  return { clock, asked, lost, link };
}

function created(): Uint8Array {
  const writer = new Writer();
  ResponseHeader.codec(CreateTopics.responseHeaderVersion(5)).write(writer, { correlationId: 0 });
  CreateTopics.response.codec(5).write(writer, { topics: [] } as never);
  return writer.finishWhole();
}

function create({ link }: ReturnType<typeof bench>, timeoutMs: number, signal?: AbortSignal) {
  const body = { topics: [], timeoutMs };
  const asked = { ...ASKED, ...(signal && { signal }) };
  return outcome(link.forward(CreateTopics, { version: 5, body }, asked));
}

type Outcome = "done" | readonly [ErrorName, string];

async function outcome(forwarding: Promise<unknown>): Promise<Outcome> {
  return await forwarding.then(() => "done" as const, (error: unknown) => {
    if (!(error instanceof Refusal)) throw error;
    return [error.error, error.message] as const;
  });
}

test("ControllerLink.forward holds a request until a controller leads", async () => {
  const b = bench(5000);
  assert.is(await b.clock.runFor(create(b, 30_000)), "done");
  assert.ok(b.clock.monotonic() < 5100);
});

test("ControllerLink.forward answers in the time that the client gives it", async () => {
  const why = ["REQUEST_TIMED_OUT", "There is no active controller"];
  for (const [timeoutMs, heldMs] of [[10_000, 9000], [600_000, 60_000], [0, 60_000]] as const) {
    const b = bench(Infinity);
    assert.equal(await b.clock.runFor(create(b, timeoutMs), 70_000), why);
    assert.ok(Math.abs(b.clock.monotonic() - heldMs) <= 1, `${b.clock.monotonic()} ms`);
  }
  const b = bench(Infinity);
  const body = { resources: [] } as never;
  const altering = outcome(b.link.forward(AlterConfigs, { version: 2, body }, ASKED));
  assert.equal(await b.clock.runFor(altering, 70_000), why);
  assert.ok(Math.abs(b.clock.monotonic() - 60_000) <= 1, `${b.clock.monotonic()} ms`);
});

test("ControllerLink.forward says at once that nobody leads to who only reads", async () => {
  const b = bench(Infinity);
  const reading = b.link.forward(DescribeQuorum, { version: 2, body: { topics: [] } }, ASKED);
  const [error] = await b.clock.runFor(outcome(reading));
  assert.is(error, "NOT_CONTROLLER");
  assert.is(Math.round(b.clock.monotonic()), LOOK_MS);
});

test("ControllerLink.forward forgets what nobody waits for any more", async () => {
  const b = bench(20_000);
  const gone = new AbortController();
  const creating = create(b, 60_000, gone.signal);
  await b.clock.runUntil(4000);
  gone.abort();
  await b.clock.runFor(creating);
  await b.clock.runUntil(30_000);
  assert.equal(b.lost, [4000, 4000, 4000], "it is not sent to the next controller");
  assert.is(b.asked.length, 3);
  assert.is((await b.clock.runFor(create(b, 60_000, gone.signal)))[0], "REQUEST_TIMED_OUT");
  assert.is(b.asked.length, 3, "nothing is sent for who has gone before");
});

test("a controller that ignores groups gets no request of a group with a Deny", async () => {
  const { clock, link, asked } = bench(0);
  const request = { version: 5, body: { topics: [], timeoutMs: 1000 } };
  const [sales, temps] = ["sales", "temps"].map((group) => {
    const principal = { type: "User", name: "eve", groups: [group] };
    return outcome(link.forward(CreateTopics, request, { ...ASKED, principal }));
  });
  await clock.runUntil(500);
  assert.is(await sales, "done");
  assert.match(`${await temps}`, /^CLUSTER_AUTHORIZATION_FAILED.*upgrade the controllers/);
  assert.is(asked.length, 1);
});

test.run();
