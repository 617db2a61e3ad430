// The TLS material of a thread follows its files without any connection, and serves its routes.

import { type Clock, Fault, type Socket, systemClock, systemRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ThreadCounters } from "../counters/thread_counters.ts";
import type { Logger } from "../logging.ts";
import { nodeRoute } from "../outgoing/node_route.ts";
import { pemOf, TlsFiles, tlsSettings } from "../testing/tls_files.ts";
import { tcpTransport } from "../transport.ts";
import { ThreadTls, type TlsUse } from "./thread_tls.ts";

const test = suite("ThreadTls");

function threadOf(files: TlsFiles, more: Partial<TlsUse<object>> = {}) {
  const state = { config: { ...tlsSettings(), checksHost: true } };
  let next = Promise.withResolvers<() => void>();
  const schedule: Clock["schedule"] = (_, task) => {
    next.resolve(task);
    return { cancel: () => undefined };
  };
  const counters = new ThreadCounters();
  const ports = {
    config: () => state.config,
    files,
    clock: { ...systemClock, schedule },
    logger: files.logger as unknown as Logger,
  };
  const use = {
    listener: "NODES",
    peers: "brokers" as const,
    listens: true,
    settings: (config: typeof state.config) => config,
    usesKey: (name: string) => name === "ssl.keystore.location",
    remedy: () => "Ignore it",
    ...more,
  };
  const tls = new ThreadTls({ uses: [use], role: "broker", isQuiet: false, counters, ...ports });
  /** Runs the timer, and waits until it is set again. */
  const poll = async (): Promise<void> => {
    const task = await next.promise;
    next = Promise.withResolvers();
    task();
    await next.promise;
  };
  return { tls, state, counters, poll, ports, use };
}

test("ThreadTls follows a CA rotation without any connection, and counts failures", async () => {
  const files = new TlsFiles("old");
  const { tls, counters, poll } = threadOf(files);
  assert.is(counters.tls(0), undefined);
  await tls.loadAll();
  const steps = [
    [{ keystore: "new" }, true],
    [{ truststore: "both_cas" }, false],
    [{ truststore: "new_ca" }, false],
  ] as const;
  for (const [write, hasReloadFailed] of steps) {
    files.write(write);
    await poll();
    assert.equal(counters.tls(0), { expiryMs: Date.UTC(2120, 0), hasReloadFailed });
  }
});

test("ThreadTls adds the remedy to a startup error, and accepts a repair", async () => {
  const files = new TlsFiles("old");
  const { tls, state } = threadOf(files);
  const good = state.config;
  state.config = { ...good, protocols: ["TLS1.3"] };
  const errorOf = (promise: Promise<unknown>) => promise.catch((error: Error) => error.message);
  assert.match(String(await errorOf(tls.material("NODES"))), /enable one of them\. Ignore it$/);
  assert.ok(await errorOf(tls.check(state.config, ["ssl.keystore.location"])));
  await tls.check(state.config, ["another.key"]);
  await tls.check(good, ["ssl.keystore.location"]);
});

test("a controller listener does not keep material that unreadable settings replace", async () => {
  let problem: string | undefined;
  const { tls } = threadOf(new TlsFiles("old"), {
    peers: "controllers",
    unreadable: () => problem,
  });
  const server = await tls.listener("NODES", undefined);
  problem = "Cannot read the truststore";
  assert.is(await server.accept({} as Socket).catch((error: Error) => error.message), problem);
});

test("a node can still connect to controllers while stored settings are unreadable", async () => {
  const { state, ports, use } = threadOf(new TlsFiles("old"), { peers: "controllers" });
  const bootstrap = { ...state.config };
  const unreadable = (config: object) => (config === bootstrap ? undefined : "Unreadable");
  const settings = (config: typeof bootstrap) => {
    if (config !== bootstrap) throw new Fault("configuration", "Unreadable");
    return config;
  };
  const uses = [{ ...use, unreadable, settings }];
  const tls = new ThreadTls({ uses, role: "controller", isQuiet: false, bootstrap, ...ports });
  const server = await tls.listener("NODES", undefined);
  assert.ok(await (await tls.material("NODES")).newest());
  assert.is(await server.accept({} as Socket).catch((error: Error) => error.message), "Unreadable");
});

test("a controller listener rejects connections while a new truststore is missing", async () => {
  const files = new TlsFiles("old", "both_cas");
  const { tls, state } = threadOf(files, { peers: "controllers" });
  const server = await tls.listener("NODES", undefined);
  const accept = () => server.accept({} as Socket).then(String, String);
  const { trustStore } = state.config;
  state.config = { ...state.config, trustStore: trustStore && { ...trustStore, location: "cas" } };
  assert.match(await accept(), "there is no such file");
  files.write({ cas: "old_ca", keystore: "mixed" });
  const live = await tls.material("NODES");
  assert.is((await live.newestWithConfiguredTrust()).trusted, pemOf("old_ca"));
});

test("a route keeps the listener's material, and follows the host name setting", async () => {
  const files = new TlsFiles("old");
  const { tls, state, ports } = threadOf(files);
  const server = await tls.listener("NODES", undefined);
  const transport = tcpTransport();
  const accepted: Promise<void>[] = [];
  const listening = await transport.listen({ host: "127.0.0.1", port: 0 }, (socket) => {
    const close = (): void => socket.destroy();
    accepted.push(server.accept(socket).then(close, close));
  });
  const route = nodeRoute(
    { listener: "NODES", tls: (config: typeof state.config) => config, sasl: undefined },
    {
      ...ports,
      tls,
      random: systemRandom,
      // Every host name leads to the listener.
      transport: { connect: () => transport.connect(listening.address) },
    },
  );
  const connects = (host: string): Promise<boolean> =>
    route.transport.connect({ host, port: 1 }).then(
      (socket) => (socket.destroy(), true),
      () => false,
    );
  try {
    files.write({ keystore: "new", truststore: "new_ca" });
    assert.ok(await connects("localhost"));
    assert.not.ok(await connects("other.example"));
    state.config = { ...state.config, checksHost: false };
    assert.ok(await connects("other.example"));
  } finally {
    await Promise.all(accepted);
    await listening.close();
  }
});

test.run();
