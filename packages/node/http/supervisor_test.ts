// Tests the lifecycle of a service's thread, with real threads and ports.
// Runs in test:full.

import { type Clock, systemClock, ZERO_UUID } from "@odradek/base";
import { type ClusterImage, EMPTY_IMAGE } from "@odradek/metadata";
import { type HttpListener, readHttpListener, readNodeConfig } from "@odradek/metadata/configs/mod";
import { LogLevels } from "@odradek/network";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ServicePort } from "./service_port.ts";
import { ServiceSupervisor } from "./supervisor.ts";
import type { MainServices } from "./thread/messages.ts";

const LOOPBACK = { host: "127.0.0.1", port: 0 };
const sources = {
  environment: {},
  overrides: [
    "odradek.schema.registry.listener=127.0.0.1:0",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  ],
};

/** Its timers fire only in `fire`. */
function manualClock(): Clock & { fire(): Promise<void> } {
  const tasks = new Set<() => void>();
  let scheduled = Promise.withResolvers<void>();
  return {
    ...systemClock,
    schedule(_, task) {
      tasks.add(task);
      scheduled.resolve();
      return { cancel: () => void tasks.delete(task) };
    },
    async fire() {
      if (tasks.size === 0) await (scheduled = Promise.withResolvers()).promise;
      for (const task of [...tasks]) if (tasks.delete(task)) task();
      await new Promise(setImmediate);
    },
  };
}

async function supervised() {
  const { node } = readNodeConfig(sources);
  const listener = readHttpListener(node, "odradek.schema.registry") as HttpListener;
  const port = await ServicePort.bind(LOOPBACK, { name: "failing", taken: [] });
  const broker = { name: "PLAINTEXT", securityProtocol: "PLAINTEXT", shared: false };
  const places = { brokers: [{ ...broker, address: LOOPBACK }], controllers: [], advertised: [] };
  const levels = LogLevels.of([], "off").state;
  const state = { image: EMPTY_IMAGE as ClusterImage, failure: Promise.withResolvers<string>() };
  const clock = manualClock();
  const supervisor = new ServiceSupervisor({
    service: { name: "failing", start: "at first connection", heapMb: 96 },
    port,
    entry: new URL("./testing/failing_service.ts", import.meta.url),
    data: {
      ...{ name: "failing", sources, clusterId: "c", places, listener, hasRegistry: false },
      logging: { node: 1, thread: "failing", format: "json", levels },
    },
    image: () => state.image,
    main: {} as MainServices,
    logger: { error: (_: unknown, text?: string) => state.failure.resolve(text ?? "") },
    clock,
  });
  supervisor.start();
  const get = async (path = ""): Promise<unknown> =>
    (await fetch(`http://127.0.0.1:${port.address.port}/${path}`)).json();
  return { supervisor, state, clock, port, get, [Symbol.asyncDispose]: () => supervisor.stop() };
}

test("ServiceSupervisor starts a thread on demand, feeds it ACLs and restarts it", async () => {
  await using service = await supervised();
  const { supervisor, state, clock, get } = service;
  assert.is(await supervisor.metrics(), undefined, "no thread before the first connection");
  assert.equal(await get(), { isAllowed: false });
  const acl = { id: ZERO_UUID, resourceType: 4, resourceName: "kafka-cluster", patternType: 3 };
  const all = { ...acl, principal: "User:*", host: "*", operation: 2, permissionType: 3 };
  state.image = { ...EMPTY_IMAGE, acls: EMPTY_IMAGE.acls.with(acl.id, all) };
  supervisor.followMetadata();
  assert.ok((await supervisor.metrics())?.some(({ name }) => name === "odradek_http_connections"));
  assert.equal(await get(), { isAllowed: true });

  const failures = { throw: "planned failure", allocate: "memory limit", spin: "not responded" };
  for (const [path, message] of Object.entries(failures)) {
    state.failure = Promise.withResolvers();
    const request = get(path).catch(() => undefined);
    if (path === "spin") {
      while ((await supervisor.metrics()) !== undefined);
      for (let ping = 0; ping <= 6; ping++) await clock.fire();
    }
    assert.match(await state.failure.promise, message);
    await request;
    await clock.fire();
    assert.equal(await get(), { isAllowed: true }, `restarted with the ACLs after ${path}`);
  }
  assert.is(supervisor.failures, 3);
});

test("ServicePort names a port that is in use", async () => {
  const first = await ServicePort.bind(LOOPBACK, { name: "registry", taken: [] });
  for (const taken of [[], [first.address.port]]) {
    const error = await ServicePort.bind(first.address, { name: "registry", taken }).catch(String);
    assert.match(String(error), /Cannot serve the registry on 127.0.0.1:\d+: the port is/);
  }
  first.close();
});

test.run();
