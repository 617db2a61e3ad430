// Holds the requests of share consumers while the clock advances. A renewal that arrived meanwhile
// would extend the lock that the test expects to expire.

import type { Endpoint } from "@odradek/network";
import type { TestClock } from "./test_clock.ts";

export function heldShareRequests(endpoint: Endpoint, clock: TestClock): Endpoint {
  if (endpoint.api.name !== "ShareFetch" && endpoint.api.name !== "ShareAcknowledge") {
    return endpoint;
  }
  return {
    ...endpoint,
    handle: (request, context) => {
      const handle = (): unknown => endpoint.handle(request, context);
      return clock.advancing?.then(handle) ?? handle();
    },
  };
}
