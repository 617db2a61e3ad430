// Who begins the quorum of a new cluster whose voters may change. One controller alone may do so,
// and only where there is no quorum yet: to one that has lost its disk all looks new as well.

import {
  type Address,
  addressText,
  type Clock,
  epoch,
  offset,
  reason,
  sleep,
  systemRandom,
  ZERO_UUID,
} from "@odradek/base";
import { systemGss } from "@odradek/native/gss/system";
import {
  type NodeConfig,
  type ResolvedConfig,
  routeToControllers,
} from "@odradek/metadata/configs/mod";
import { dial, type Logger, nodeRoute, RareLines, type RoutePorts } from "@odradek/network";
import type { ListenerEndpoint } from "./format.ts";

const ANSWER_MS_MAX = 2000;
const AGAIN_MS = 200;

/** The epoch of the quorum that a controller knows; 0: none. Rejects if it does not say. */
export type AskEpoch = (controller: Address) => Promise<number>;

export interface FirstQuorumOptions {
  readonly ask: AskEpoch;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Whether this node, whose directories are empty, begins the quorum. Resolves when another
 * controller knows one, or all have said that they know none.
 */
export async function beginsQuorum(
  { quorum, config, roles }: NodeConfig,
  endpoints: readonly ListenerEndpoint[],
  { ask, clock, logger }: FirstQuorumOptions,
): Promise<boolean> {
  if (!roles.controller || quorum.kind !== "dynamic") return false;
  if (!config.value("odradek.format.quorum.enable")) return false;
  const [first, ...others] = quorum.bootstrapServers;
  const isFirst = endpoints.some(({ host, port }) => host === first?.host && port === first.port);
  if (!isFirst) return false;
  const lines = new RareLines(clock, logger);
  for (;;) {
    const answers = await Promise.all(
      others.map((one) =>
        ask(one).catch((error: unknown) => {
          const address = addressText(one);
          lines.write(address, {
            level: "info",
            fields: { address },
            text:
              "This controller bootstraps the quorum once all other controllers confirm that " +
              `none exists; ${address} has not confirmed yet: ${reason(error)}`,
          });
        }),
      ),
    );
    if (answers.some((epoch) => epoch !== undefined && epoch > 0)) return false;
    if (answers.every((epoch) => epoch === 0)) return true;
    await sleep(clock, AGAIN_MS);
  }
}

/** Asks as this node, by a fetch of the metadata from its begin. */
export function askEpochAsNode(
  node: NodeConfig,
  ports: Omit<RoutePorts<ResolvedConfig>, "config" | "random">,
): AskEpoch {
  const { clock } = ports;
  const config = (): ResolvedConfig => node.config;
  const route = nodeRoute(routeToControllers(node), {
    ...ports,
    config,
    random: systemRandom,
    gss: systemGss,
  });
  const limits = { connectTimeoutMs: ANSWER_MS_MAX, timeoutMs: ANSWER_MS_MAX };
  return async (controller) => {
    // Few nodes need it, and only at their first start.
    const wire = await import("@odradek/controller/quorum/wire/fetch");
    const { Fetch } = await import("@odradek/protocol/messages/fetch");
    const request = wire.encodeFetch(
      {
        type: "fetch",
        epoch: epoch(0),
        replica: { id: node.nodeId, directoryId: ZERO_UUID },
        fetchOffset: offset(0),
        lastFetchedEpoch: epoch(0),
        highWatermark: undefined,
        maxWaitMs: 0,
      },
      { clusterId: "", fetchBytesMax: 0 },
    );
    const peer = await dial(controller, { ...route, ...limits, clock, clientId: null });
    try {
      const call = { version: 18, body: { ...request, clusterId: null } };
      const answer = await peer.ask(Fetch, call, { timeoutMs: ANSWER_MS_MAX });
      return wire.decodeFetchAnswer(answer).response.epoch;
    } finally {
      peer.close();
    }
  };
}
