// The clients of all brokers, with their traffic.

import { flag, object, optional } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import { INSPECT_CLUSTER, route } from "../route.ts";

/** The client ids that nodes and consoles use. */
const INTERNAL = /^(?:(?:replica|broker|controller)-\d+|odradek-console)$/;

const listClients = route({
  input: object({ ...PAGING, withInternal: optional(flag) }),
  needs: () => INSPECT_CLUSTER,
  async run({ withInternal, ...paging }, { readings }) {
    // The meter falls back to offsets if it is denied, and would report no clients.
    const [traffic] = await Promise.all([readings.traffic.within(500), readings.history.get()]);
    const all = traffic?.clients ?? [];
    const shown = all.filter(({ clientId }) => withInternal || !INTERNAL.test(clientId));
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

export const CLIENT_ROUTES = { "clients.list": listClients };
