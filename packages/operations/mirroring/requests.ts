// Sends the requests of mirroring, which are all idempotent. Only brokers connect to a source, so
// no command needs its credentials.

import { Fault, unlessAborted } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import type { Target } from "@odradek/client/cluster/connections";
import { throwIfRefused } from "@odradek/client/refused";
import { CONFIG_RESOURCE } from "@odradek/metadata/image";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import {
  AlterMirror,
  CheckMirror,
  DescribeMirrors,
  FlushMirror,
  type LinkStatus,
  type MirrorAction,
  type MirrorProblem,
} from "@odradek/protocol/messages/odradek/mirrors";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { type OperationContext, OperationFailed, type OperationPlan } from "../operation.ts";

type Alteration = Partial<RequestDraft<typeof AlterMirror>> & {
  readonly link: string;
  readonly action: MirrorAction;
};

const LINKS_KEY = "odradek.mirror.links";
/** These APIs read every group of the source. */
const SLOW_APIS: readonly AnyApi[] = [CheckMirror, FlushMirror];
const SLOW_TIMEOUT_MS = 300_000;

/**
 * Undefined if the cluster does not implement mirroring. One of Kafka's APIs finds that out first,
 * because a broker closes the connection after an unknown request.
 */
export function readLinks(cluster: Cluster): Promise<readonly LinkStatus[] | undefined> {
  return cluster.persist(async () => {
    const reads = (await liveBrokers(cluster)).map(async (node) => {
      const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: String(node) };
      const resources = [{ ...resource, configurationKeys: [LINKS_KEY] }];
      const [result] = (await cluster.ask({ node }, DescribeConfigs, { resources })).results;
      throwIfRefused(result?.errorCode ?? 0, result?.errorMessage);
      const value = result?.configs.find(({ name }) => name === LINKS_KEY)?.value;
      return typeof value === "string" ? { node } : undefined;
    });
    // One broker that implements mirroring is enough, but "none does" needs every response.
    const capable = reads.map(async (read) => (await read) ?? Promise.reject());
    const target = await Promise.any(capable).catch(async () => void (await Promise.all(reads)));
    return target && (await attempt({ cluster, target }, DescribeMirrors, {})).links;
  });
}

/** Needs Describe and DescribeConfigs on the cluster. */
export async function describeLinks(cluster: Cluster): Promise<readonly LinkStatus[]> {
  const links = await readLinks(cluster);
  if (links !== undefined) return links;
  throw new OperationFailed("The cluster cannot mirror: it runs Kafka or an older release");
}

export async function describeLink(
  { cluster, signal }: OperationContext,
  name: string,
): Promise<LinkStatus> {
  return findLink(await unlessAborted(describeLinks(cluster), signal), name);
}

export function findLink(links: readonly LinkStatus[], name: string): LinkStatus {
  const link = links.find((one) => one.name === name);
  if (link !== undefined) return link;
  throw new OperationFailed(`Link ${name} does not exist: odradek mirror status lists the links`);
}

export async function alterLink(context: OperationContext, alteration: Alteration): Promise<void> {
  const request = { settings: null, source: null, leaderEpochs: [], defaults: [], ...alteration };
  await send(context, AlterMirror, request);
}

export function send<A extends AnyApi>(
  context: OperationContext & { readonly target?: Target },
  api: A,
  request: RequestDraft<A>,
): Promise<Response<A>> {
  const { cluster, signal } = context;
  return cluster.persist(() => unlessAborted(attempt(context, api, request), signal), { signal });
}

/** A retry starts again from the brokers that are live by then. */
export function sendToAll<A extends AnyApi>(
  { cluster, signal }: OperationContext,
  api: A,
  request: RequestDraft<A>,
): Promise<Response<A>[]> {
  const sendTo = (node: number) => attempt({ cluster, target: { node } }, api, request);
  const all = async () => await Promise.all((await liveBrokers(cluster)).map(sendTo));
  return cluster.persist(() => unlessAborted(all(), signal), { signal });
}

export function findingsOf(
  problems: readonly MirrorProblem[],
): Pick<OperationPlan, "warnings" | "obstacles"> {
  const messages = (isWarning: boolean) => [
    ...new Set(problems.filter((one) => one.isWarning === isWarning).map((one) => one.message)),
  ];
  return { warnings: messages(true), obstacles: messages(false) };
}

async function attempt<A extends AnyApi>(
  { cluster, target = "any" }: { readonly cluster: Cluster; readonly target?: Target },
  api: A,
  request: RequestDraft<A>,
): Promise<Response<A>> {
  const options = {
    isUnlisted: true,
    ...(SLOW_APIS.includes(api) && { timeoutMs: SLOW_TIMEOUT_MS }),
  };
  const response = await (await cluster.link(target)).ask(api, request, options);
  const { errorCode = 0, errorMessage } = response as Partial<Response<typeof AlterMirror>>;
  throwIfRefused(errorCode, errorMessage);
  return response;
}

async function liveBrokers(cluster: Cluster): Promise<number[]> {
  const nodes = await cluster.nodes();
  if (nodes.length === 0) throw new Fault("network", "The cluster has no live broker");
  return nodes.map(({ id }) => id);
}
