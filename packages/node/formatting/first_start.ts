// Decides how a node starts with empty directories. If it may format them, a node that is its own
// cluster needs nothing else. In a new cluster of several nodes, the operator must provide the
// values on which all have to agree, since the nodes cannot reach each other yet.

import { Fault, type Uuid } from "@odradek/base";
import { freshFeatures } from "@odradek/controller/decide/bootstrap";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { METADATA_VERSIONS, metadataVersionNamed } from "@odradek/metadata/features";
import type { ListenerEndpoint, FirstMetadata } from "./format.ts";
import { directoriesOf } from "./identities.ts";

const FORMAT = "odradek storage format";
const VOTERS_FLAGS = "--standalone, --initial-controllers or --no-initial-controllers";

/**
 * Throws Fault "configuration" if a directory is empty and the node must not format it: it may be
 * the mount point of a missing volume.
 */
export function checkFormatted(node: NodeConfig, found: ReadonlyMap<string, unknown>): void {
  if (node.formats === "always" || (node.formats === "first start" && found.size === 0)) return;
  const empty = directoriesOf(node).find((path) => !found.has(path));
  if (empty === undefined) return;
  const flags = found.size === 0 ? "" : " --ignore-formatted";
  throw new Fault(
    "configuration",
    `Log directory "${empty}" is not formatted: mount its disk. If it is new, run \`${FORMAT}` +
      `${flags} --cluster-id ID --config FILE\`, or start once with --override ` +
      "odradek.format.enable=true",
  );
}

export interface FirstStart {
  /** The identities of formatted directories, by path. */
  readonly found: ReadonlyMap<string, unknown>;
  /** Whether the node is the only voter of a new quorum. */
  readonly isAlone: boolean;
}

/**
 * The metadata with which this node starts. Throws Fault "configuration", with the remedy, if no
 * directory is formatted and the node is not alone.
 */
export function firstMetadataOf(
  node: NodeConfig,
  endpoints: readonly ListenerEndpoint[],
  { found, isAlone }: FirstStart,
): FirstMetadata {
  if (!isAlone && found.size === 0) refuseGuesses(node);
  const self = (directoryId: Uuid) => [{ id: node.nodeId, directoryId, endpoints }];
  const votesAlone = isAlone && node.quorum.kind !== "static";
  const records = found.has(node.metadataLogDir) ? [] : freshFeatures(firstVersion(node));
  return { records, voters: votesAlone ? self : () => null };
}

/** The metadata.version that the configuration asks for; undefined: none. */
function firstVersion({ config }: NodeConfig): number | undefined {
  const key = "odradek.format.release.version";
  const release = config.value(key);
  const level = release === null ? undefined : metadataVersionNamed(release);
  if (release === null || level !== undefined) return level;
  const known = [...METADATA_VERSIONS.values()];
  const why = `supported versions are ${known[0]} to ${known.at(-1)}`;
  const remedy = "choose one of them for the new cluster";
  throw new Fault("configuration", `Cannot use ${key}="${release}": ${why}; ${remedy}`);
}

/**
 * Whether this node is the only voter in its configuration. A bootstrap server is compared only by
 * its port: `bootstrapsElsewhere` checks the host.
 */
export function isOwnQuorum(
  { roles, quorum, nodeId }: NodeConfig,
  endpoints: readonly ListenerEndpoint[],
) {
  if (!roles.controller) return false;
  switch (quorum.kind) {
    case "alone":
      return true;
    case "static":
      return quorum.voters.every(({ id }) => id === nodeId);
    case "dynamic": {
      const [first, ...others] = quorum.bootstrapServers;
      return others.length === 0 && endpoints.some(({ port }) => port === first?.port);
    }
  }
}

function refuseGuesses({ roles, quorum, clusterId, metadataLogDir, config }: NodeConfig): void {
  const cannot = `Cannot format "${metadataLogDir}" automatically`;
  if (clusterId === undefined) {
    throw new Fault(
      "configuration",
      `${cannot}: all nodes of a cluster must share one cluster id; set cluster.id to that of ` +
        `the other nodes, or use ${FORMAT} --cluster-id`,
    );
  }
  const joins = config.value("controller.quorum.auto.join.enable");
  if (!roles.controller || quorum.kind === "static" || joins) return;
  throw new Fault(
    "configuration",
    `${cannot}: the initial voters are not configured; use ${FORMAT} with ` + VOTERS_FLAGS,
  );
}
