// Creates the schema registry on its service's thread, and connects it to the node's reactors.

import { MessageChannel } from "node:worker_threads";
import { moduleBeside } from "@odradek/base";
import type { AppContext, HttpApp } from "@odradek/http";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { closableCalls, type PortCalls } from "@odradek/network";
import { SchemaRegistry } from "@odradek/registry";
import type { RecordClaim } from "@odradek/registry/claims";
import { withProduceApi } from "../produce/with_produce.ts";
import { ParserThread } from "./parser_thread.ts";

/** `main`: the calls of `MainServices`. */
export async function createRegistry(
  context: AppContext,
  { config }: NodeConfig,
  main: PortCalls,
): Promise<HttpApp> {
  const length = await main.ask<number>("reactorCount");
  const channels = Array.from({ length }, () => new MessageChannel());
  const ports = channels.map(({ port2 }) => port2);
  await main.ask("connectReactors", ports, ports);
  // Only these have a cache. Calls to a reactor that has not started would pile up in its port.
  const verifying = new Set<PortCalls>();
  const reactors = channels.map(({ port1 }) => {
    const calls: PortCalls = closableCalls(port1, {
      verify: (claims: readonly RecordClaim[]) => {
        verifying.add(calls);
        return registry.verify(claims);
      },
    });
    return calls;
  });
  const first = reactors[0] as PortCalls;
  const parser = new ParserThread({ ...context, entry: moduleBeside(import.meta.url, "parser") });
  const registry: SchemaRegistry = new SchemaRegistry({
    ...context,
    log: {
      fetch: (request) => first.ask("fetch", request),
      append: (request) => first.ask("append", request),
    },
    runJob: parser.run,
    sizeBytesMax: config.value("odradek.schema.registry.max.bytes"),
    invalidate: () => void Promise.allSettled([...verifying].map((one) => one.ask("invalidate"))),
  });
  return withProduceApi({
    context,
    registry,
    rulesOf: (topic) => main.ask("topicRules", topic),
    memoryBytes: await main.ask<number>("produceMemoryBytes"),
  });
}
