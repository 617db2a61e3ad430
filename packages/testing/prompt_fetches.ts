// Fetches that wait for records are answered soon, even if none come. Many clients end only when
// their last fetch is answered, and a test would wait for that: 5 s with kafkajs.

import type { Endpoint } from "@odradek/network";

const WAIT_MS_MAX = 100;

export function promptFetches(endpoint: Endpoint): Endpoint {
  if (endpoint.api.name !== "Fetch" && endpoint.api.name !== "ShareFetch") return endpoint;
  return {
    ...endpoint,
    handle: (request, context) => {
      const fetch = request as { readonly maxWaitMs: number };
      const maxWaitMs = Math.min(fetch.maxWaitMs, WAIT_MS_MAX);
      return endpoint.handle({ ...fetch, maxWaitMs }, context);
    },
  };
}
