// Makes a share group skip aborted records. A ShareFetch response does not say which transactions
// are aborted, so only the group config can do that.

import { reason, sleep, unlessAborted } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { alterConfigs } from "../../admin/alter_configs.ts";
import { describeConfigs, RESOURCE_TYPES } from "../../admin/configs.ts";
import { unwrap } from "../../admin/outcome.ts";
import type { Connections } from "../../cluster/connections.ts";
import { STUCK_MS } from "../../dispatch/dispatcher.ts";
import { BrokerRefused } from "../../refused.ts";

const KEY = "share.isolation.level";
const LEVEL = "read_committed";
/** How long a worker waits for a broker to apply the config. */
const PROPAGATION_MS_MAX = 2000;
const POLL_MS = 20;

export interface IsolationOptions {
  readonly signal: AbortSignal;
  /** Called once if the level is not confirmed within STUCK_MS. */
  readonly stuck: (message: string) => void;
}

/** Sets the level unless the group has one. Throws BrokerRefused, and retries other failures. */
export async function requireIsolation(
  cluster: Connections,
  groupId: string,
  { signal, stuck }: IsolationOptions,
): Promise<void> {
  const group = { type: "group", name: groupId } as const;
  const change = { ...group, set: { [KEY]: LEVEL } };
  const attempt = async (): Promise<void> => {
    const entries = unwrap((await describeConfigs(cluster, [group], { keys: [KEY] })).get(group));
    if (entries.some(({ name, isDefault }) => name === KEY && !isDefault)) return;
    signal.throwIfAborted();
    unwrap((await alterConfigs(cluster, [change])).get(change));
    const nodes = [...cluster.view.nodes.keys()];
    const applied = nodes.map((node) => untilApplied(cluster, groupId, node));
    await within(cluster.clock, PROPAGATION_MS_MAX, Promise.allSettled(applied));
  };
  let cause = `no response within ${STUCK_MS} ms`;
  const noteCause = (error: unknown): never => {
    cause = reason(error);
    throw error;
  };
  const timer = cluster.clock.schedule(STUCK_MS, () => {
    const what = `The worker fetches no records until it has verified or set ${KEY}`;
    const remedy = 'Check the brokers and controllers, or pass isolationLevel: "group" to queue()';
    stuck(`${what}: ${cause}. ${remedy}`);
  });
  try {
    const options = { signal, timeoutMs: Number.POSITIVE_INFINITY };
    await cluster.persist(() => unlessAborted(attempt().catch(noteCause), signal), options);
  } catch (error) {
    if (!(error instanceof BrokerRefused)) throw error;
    const what = `Cannot verify or set ${KEY}=${LEVEL} for group "${groupId}": ${reason(error)}`;
    const remedy =
      "Grant DescribeConfigs and AlterConfigs on the group. Or set the config as an " +
      'administrator, and then grant DescribeConfigs or pass isolationLevel: "group" to queue()';
    throw new BrokerRefused(error.error, `${what}. ${remedy}`);
  } finally {
    timer.cancel();
  }
}

/** Each leader applies the config from its own copy of the metadata. */
async function untilApplied(cluster: Connections, groupId: string, node: number): Promise<void> {
  const { clock } = cluster;
  const resources = [
    { resourceType: RESOURCE_TYPES.group, resourceName: groupId, configurationKeys: [KEY] },
  ];
  for (const endMs = clock.monotonic() + PROPAGATION_MS_MAX; clock.monotonic() < endMs;) {
    const { results } = await cluster.ask({ node }, DescribeConfigs, { resources });
    if (results[0]?.configs.some(({ value }) => value === LEVEL)) return;
    await sleep(clock, POLL_MS);
  }
}
