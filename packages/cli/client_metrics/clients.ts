// Shows the clients that push metrics, or the values of one.

import { onOneLine } from "@odradek/base/texts/one_line";
import type { Cluster } from "@odradek/client";
import { type ClientInstance, readClientMetrics } from "@odradek/operations/traffic/client_metrics";
import { Failure } from "../failure.ts";
import { printTable } from "../groups/table.ts";
import type { Terminal } from "../terminal.ts";

const CLIENT_TITLES = "INSTANCE CLIENT-ID PRINCIPAL HOST BROKER AGE SERIES DROPPED SOFTWARE";

export async function showClients(
  cluster: Cluster,
  { instance, json }: { readonly instance?: string; readonly json?: boolean },
  terminal: Terminal,
): Promise<void> {
  const { instances, unreachable } = await readClientMetrics(cluster, instance);
  for (const id of unreachable) {
    terminal.remark(`Broker ${id} did not report its clients, so they are missing`, "warning");
  }
  if (instance && instances.length === 0) {
    throw new Failure(
      `Instance ${instance} has not pushed metrics recently; see odradek client-metrics clients`,
    );
  }
  if (json) return terminal.print(JSON.stringify({ instances, unreachable }));
  if (instances.length === 0) {
    const hint = "Running clients find a new subscription within 5 minutes";
    return terminal.remark(`No client has pushed metrics recently. ${hint}`);
  }
  const titles = (instance ? "METRIC VALUE LABELS" : CLIENT_TITLES).split(" ");
  const rows = instance ? instances.flatMap(valueRows) : instances.map(clientRow);
  printTable(
    terminal,
    titles.map((title) => ({ title, width: title.length, isRagged: title === titles.at(-1) })),
    rows.map((row) => row.map((cell) => onOneLine(String(cell)) || "-")),
  );
}

function clientRow(client: ClientInstance): (string | number)[] {
  const { instanceId, clientId, principal, host, broker, seriesCount, droppedCount } = client;
  const push = [broker, `${Math.round(client.ageMs / 1000)}s`, seriesCount, droppedCount];
  return [instanceId, clientId, principal, host, ...push, client.software];
}

function valueRows({ metrics }: ClientInstance): (string | number)[][] {
  return metrics.map(({ name, value, labels }) => [
    name,
    Number.isInteger(value) ? value : Number(value.toPrecision(6)),
    Object.entries(labels)
      .map((pair) => pair.join("="))
      .join(),
  ]);
}
