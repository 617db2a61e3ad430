// The public entry point. Its declarations are published, so they must not lead to a dependency.

import { startBrokerWith } from "./compose_broker.ts";
import { promptFetches } from "./prompt_fetches.ts";
import type { TestBrokerOptions } from "./broker_options.ts";
import type { TestBroker } from "./test_broker.ts";

/**
 * Starts a broker, and resolves when it is ready for clients. Throws Fault "configuration" for
 * invalid options, and Fault "in use" if the port is taken.
 */
export function startBroker(options: TestBrokerOptions = {}): Promise<TestBroker> {
  return startBrokerWith(options, promptFetches);
}
