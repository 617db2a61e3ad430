// Marks a fault in Grafana's dashboards: from its beginning to its end, with the tag `chaos`.

import type { Outcome } from "./outcome.ts";

/** `grafana`: `http://user:password@host:port`. Throws if it refuses. */
export async function annotate(
  grafana: string,
  { fault, what, beganAt, faultMs, healMs }: Outcome,
): Promise<void> {
  const url = new URL("/api/annotations", grafana);
  const { username, password } = url;
  const credentials = [username, password].map(decodeURIComponent).join(":");
  [url.username, url.password] = ["", ""];
  const response = await fetch(url, {
    method: "POST",
    headers: {
      "content-type": "application/json",
      authorization: `Basic ${Buffer.from(credentials).toString("base64")}`,
    },
    body: JSON.stringify({
      time: beganAt + faultMs,
      timeEnd: beganAt + healMs,
      tags: ["chaos", fault],
      text: `${fault}: ${what}`,
    }),
  });
  if (!response.ok) {
    throw new Error(`Grafana takes no annotation: ${response.status} ${await response.text()}`);
  }
}
