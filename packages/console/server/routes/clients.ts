// The clients of all brokers, with their traffic and the metrics that they push.

import { HttpError } from "@odradek/http";
import { readClientMetrics } from "@odradek/operations/traffic/client_metrics";
import type { BrokerTraffic } from "@odradek/operations/traffic/measure";
import type { ClientTraffic } from "@odradek/protocol/messages/odradek/traffic_report";
import { flag, name, object, optional, text } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import { INSPECT_CLUSTER, route } from "../route.ts";

/** Applications can choose the client ids of nodes too, so the software and the node must match. */
function isInternal(
  { clientId, software }: ClientTraffic,
  brokers: readonly BrokerTraffic[],
): boolean {
  if (software !== "" && !software.startsWith("odradek ")) return false;
  const [, id] = /^(?:replica|broker)-(\d+)$/.exec(clientId) ?? [];
  return clientId === "odradek-console" || brokers.some((one) => `${one.id}` === id);
}

const listClients = route({
  input: object({ ...PAGING, withInternal: optional(flag) }),
  needs: () => INSPECT_CLUSTER,
  async run({ withInternal, ...paging }, { readings }) {
    // The meter falls back to offsets if it is denied, and would report no clients.
    const [traffic] = await Promise.all([readings.traffic.within(500), readings.history.get()]);
    const all = traffic?.clients ?? [];
    const shown = all.filter((one) => withInternal || !isInternal(one, traffic?.brokers ?? []));
    const rows = shown.map((client) => {
      return { ...client, bytesRate: client.bytesInRate + client.bytesOutRate };
    });
    const page = pageOf(rows, paging, (one) => [
      one.clientId,
      one.principal,
      one.host,
      one.software,
    ]);
    const bytesRate = rows.reduce((sum, one) => sum + one.bytesRate, 0);
    return {
      ...page,
      unknown: await readings.unreachable.get(),
      bytesRate,
      isMeasured: traffic?.brokers.some(({ source }) => source === "counters") === true,
    };
  },
});

function missingClients(brokers: readonly number[]): { readonly message: string }[] {
  return brokers.map((id) => ({
    message: `Broker ${id} does not respond, so the metrics that it has received are unknown`,
  }));
}

const listInstances = route({
  input: object(PAGING),
  needs: () => INSPECT_CLUSTER,
  async run(paging, { readings }) {
    const { instances, unreachable } = await readings.clientInstances.get();
    const page = pageOf(instances, paging, (one) => [
      one.clientId,
      one.instanceId,
      one.principal,
      one.host,
      one.software,
    ]);
    return { ...page, unknown: missingClients(unreachable) };
  },
});

const listMetrics = route({
  /** Clients choose their instance ids, so two users can have the same. */
  input: object({ ...PAGING, instanceId: text(100, 1), principal: optional(name) }),
  needs: () => INSPECT_CLUSTER,
  async run({ instanceId, principal, ...paging }, { cluster }) {
    const { instances, unreachable } = await readClientMetrics(cluster, instanceId);
    const unknown = missingClients(unreachable);
    const found = instances.find((one) => (principal ?? one.principal) === one.principal);
    if (found === undefined) {
      if (unknown[0] !== undefined) throw new HttpError(503, unknown[0].message);
      throw new HttpError(404, `Client instance ${instanceId} has not pushed metrics recently`);
    }
    const rows = found.metrics.map((metric) => {
      const labels = Object.entries(metric.labels).map((pair) => pair.join("="));
      return { ...metric, labels: labels.join(", ") };
    });
    const page = pageOf(rows, paging, (one) => [`${one.name} ${one.labels}`]);
    return { ...page, instance: { ...found, metrics: [] }, unknown };
  },
});

export const CLIENT_ROUTES = {
  "clients.list": listClients,
  "clients.instances": listInstances,
  "clients.metrics": listMetrics,
};
