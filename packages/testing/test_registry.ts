// The schema registry of a test broker. It runs on the test's thread, like the rest of the node.

import { addressText, Fault } from "@odradek/base";
import type { RegistryLink } from "@odradek/broker/features/schemas/registry_link";
import { serveApp } from "@odradek/http";
import { tcpTransport } from "@odradek/network";
import { type ContextOptions, openContext } from "@odradek/node/http/context";
import { topicRulesReader } from "@odradek/node/http/produce/topic_rules";
import { withProduceApi } from "@odradek/node/http/produce/with_produce";
import { bindFault } from "@odradek/node/metrics/http";
import { SchemaRegistry } from "@odradek/registry";
import { runJobInline } from "@odradek/registry/analysis/jobs";
import { TestClock } from "./time/test_clock.ts";

const PRODUCE_MEMORY_BYTES = 32 * 1024 * 1024;

export interface TestRegistry {
  readonly url: string;
  close(): Promise<void>;
}

/** Throws Fault "in use" if the configured port is taken. */
export async function startRegistry(
  options: Omit<ContextOptions, "registryFetch" | "signal">,
  { log, validation }: RegistryLink,
): Promise<TestRegistry> {
  const { listener, logger } = options;
  const closing = new AbortController();
  const unused = { registryFetch: () => undefined, signal: closing.signal };
  // The produce API connects to the broker as a client does.
  const ports = { ...options.ports, transport: tcpTransport() };
  const { context, tls } = await openContext({ ...options, ...unused, ports });
  const registry = new SchemaRegistry({
    ...context,
    log,
    runJob: runJobInline,
    sizeBytesMax: options.node.config.value("odradek.schema.registry.max.bytes"),
    // On the broker's clock, a test that skips weeks would run the registry's poll for each second.
    clock: new TestClock(),
    invalidate: () => validation.invalidate(),
  });
  validation.attach((claims) => registry.verify(claims));
  const rulesOf = topicRulesReader(options.node, options.image);
  const app = withProduceApi({
    context,
    registry,
    rulesOf: async (topic) => rulesOf(topic),
    memoryBytes: PRODUCE_MEMORY_BYTES,
  });
  try {
    const served = await serveApp(app, listener.address, { logger, tls, isUnref: true });
    const url = `${tls === undefined ? "http" : "https"}://${addressText(served.address)}`;
    return { url, close: () => served.close().finally(() => closing.abort()) };
  } catch (error) {
    closing.abort();
    tls?.close();
    await registry.close();
    if (error instanceof Fault) throw error;
    throw bindFault(
      `Cannot serve the registry on ${addressText(listener.address)}`,
      error as Error,
    );
  }
}
