// Decides whether a new controller's only bootstrap server is another host on the same port. Names
// cannot decide that: a single node may know itself by an alias, a service name or a NAT address.

import { type Address, addressText, type Clock, sleep, type Transport } from "@odradek/base";
import type { ControllerPlace } from "@odradek/controller";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import type { FirstQuorumOptions } from "./first_quorum.ts";

const CONNECT_MS_MAX = 2000;

/** Call it before the node listens, so that any controller that responds is another one. */
export async function bootstrapsElsewhere(
  { quorum, config, clusterId }: NodeConfig,
  listeners: readonly ControllerPlace[],
  options: FirstQuorumOptions & { readonly transport: Transport },
): Promise<boolean> {
  const server = quorum.kind === "dynamic" ? quorum.bootstrapServers[0] : undefined;
  const own = listeners.find(({ advertised }) => advertised.port === server?.port);
  if (server === undefined || own === undefined) return false;
  if (server.host === own.advertised.host || server.host === "localhost") return false;
  const responds = (await options.ask(server).catch(() => undefined)) !== undefined;
  // An unreachable address may be an alias, as a Kubernetes service is until its pod is ready.
  const mayJoin = clusterId !== undefined && config.value("controller.quorum.auto.join.enable");
  if (!responds && (!mayJoin || (await leadsTo(server, own.address, options)))) return false;
  options.logger.info(
    `Not starting a new cluster: bootstrap server ${addressText(server)} is not this controller. ` +
      `For a single node, set controller.quorum.bootstrap.servers=${addressText(own.advertised)} ` +
      "and start with empty directories",
  );
  return true;
}

/** Whether a connection to `server` arrives at the local address `listener`. */
async function leadsTo(
  server: Address,
  listener: Address,
  { transport, clock }: { readonly transport: Transport; readonly clock: Clock },
): Promise<boolean> {
  const done = new AbortController();
  let hasArrived = false;
  const listening = await transport.listen(listener, (socket) => {
    hasArrived = true;
    socket.destroy();
    done.abort();
  });
  const connecting = transport.connect(server, done.signal).catch(() => done.abort());
  await sleep(clock, CONNECT_MS_MAX, done.signal).catch(() => undefined);
  done.abort();
  (await connecting)?.destroy();
  await listening.close();
  return hasArrived;
}
