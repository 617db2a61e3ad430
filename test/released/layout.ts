// The ports and the schema registry of the archived clusters of releases.

import assert from "node:assert/strict";
import type { Contents, Features } from "../data_directory/contents.ts";
import type { ClusterOptions } from "../harness/layout.ts";
import { reservePorts } from "../harness/ports.ts";
import { until } from "../harness/wait.ts";

/** The configuration of a cluster that mirrors or restores another. */
export const OTHER_CLUSTER_ID = "cluster.id=AAAAAAAAQACAAAAAAAAAAg";

/** Fixed, because the metadata log has the voters' addresses. No other test uses these ports. */
const PORT = 19_700;
const REGISTRY = `127.0.0.1:${PORT + 3}`;
let reservation: Promise<unknown> | undefined;

export async function releaseLayout(has: Features): Promise<ClusterOptions> {
  reservation ??= until(`the ports from ${PORT} are free`, () => reservePorts(PORT, 4));
  await reservation;
  const listener = `odradek.schema.registry.listener=${REGISTRY}`;
  return { port: PORT, configOf: (id) => (has.schemas && id === 1 ? [listener] : []) };
}

export async function readSchemas(has: Features): Promise<Contents> {
  const paths = has.schemas ? ["/schemas", "/schemas?deleted=true", "/config/order"] : [];
  const read = async (path: string) => [path, await registry(`GET ${path}`)];
  return Object.fromEntries(await Array.fromAsync(paths, read));
}

/** `request` is a method and a path. */
export async function registry(
  request: string,
  json?: object,
  address = REGISTRY,
): Promise<unknown> {
  const [method = "", path] = request.split(" ");
  const [headers, body] = [{ "content-type": "application/json" }, JSON.stringify(json)];
  const response = await fetch(`http://${address}${path}`, { method, headers, body });
  assert.ok(response.ok, `${request}: status ${response.status}`);
  return await response.json();
}
