// Version negotiation between the nodes of a cluster, which may run different releases of Odradek
// and Kafka. A node closes the connection on a version that it lacks, so every request to another
// node passes through here.

import { addressText, Fault, type Socket } from "@odradek/base";
import { isOwnKey } from "@odradek/protocol/apis";
import { METADATA_VERSIONS } from "@odradek/protocol/metadata_versions";
import { oldestNodeVersion } from "@odradek/protocol/node_apis";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";
import { Unsupported } from "@odradek/protocol/schema/codec";
import { type AskOptions, Peer, type PeerOptions } from "../peer.ts";
import { commonVersion, type NodeVersions } from "./node_versions.ts";

/** The other node has no version that can express a request. Nothing was sent. */
export class UnsupportedByNode extends Fault {
  /** The name of the API. */
  readonly api: string;

  constructor(api: string, message: string) {
    super("network", message);
    this.api = api;
  }
}

export type ReportUnsupported = (error: UnsupportedByNode) => void;

interface Request<A extends AnyApi> {
  readonly version: number;
  readonly body: RequestDraft<A>;
}

/** Fields that the sender can do without, although the protocol does not mark them ignorable. */
const OPTIONAL_FIELDS: Readonly<Record<string, { name: string; since: number }>> = {
  BrokerHeartbeat: { name: "cordonedLogDirs", since: 2 },
  AddRaftVoter: { name: "ackWhenCommitted", since: 1 },
};

/** A connection to another node. The `version` of a request is the highest that may be used. */
export class NodePeer extends Peer {
  /** Undefined until the connection is authenticated. */
  versions: NodeVersions | undefined;
  readonly #report: ReportUnsupported | undefined;

  constructor(socket: Socket, options: PeerOptions, report?: ReportUnsupported) {
    super(socket, options);
    this.#report = report;
  }

  /** Whether the other node has this version of an API. */
  supports(api: AnyApi, version: number): boolean {
    return this.versions !== undefined && commonVersion(this.versions, api, version) === version;
  }

  /** As `Peer.ask`. Also rejects with UnsupportedByNode; the connection then stays open. */
  override ask<A extends AnyApi>(
    api: A,
    request: Request<A>,
    options: AskOptions,
  ): Promise<Response<A>> {
    const { versions } = this;
    // ApiVersions does not list this project's own APIs.
    if (versions === undefined || isOwnKey(api.key)) return super.ask(api, request, options);
    const version = commonVersion(versions, api, request.version) ?? -1;
    if (version === request.version) return super.ask(api, request, options);
    const oldest = Math.max(oldestNodeVersion(api.name), api.versions[0]);
    if (version < oldest) {
      const needed =
        oldest >= request.version ? request.version : `${oldest} to ${request.version}`;
      return Promise.reject(this.#unsupported(api, `this node needs version ${needed}`));
    }
    const body = withoutOptional(api, { version, body: request.body });
    return super.ask(api, { version, body }, options).catch((error: unknown) => {
      throw error instanceof Unsupported ? this.#unsupported(api, error.message) : error;
    });
  }

  #unsupported({ key, name }: AnyApi, detail: string): UnsupportedByNode {
    const offered = this.versions?.versions.get(key);
    const has = offered === undefined ? `no ${name}` : `${name} ${offered[0]} to ${offered[1]}`;
    const node = `The node at ${addressText(this.remote)}${releaseOf(this.versions)}`;
    const remedy = "Upgrade that node, or check that this is the address of the right listener";
    const error = new UnsupportedByNode(name, `${node} supports ${has} (${detail}). ${remedy}`);
    this.#report?.(error);
    return error;
  }
}

function withoutOptional<A extends AnyApi>(api: A, { version, body }: Request<A>): RequestDraft<A> {
  const field = OPTIONAL_FIELDS[api.name];
  if (field === undefined || version >= field.since) return body;
  return { ...(body as object), [field.name]: undefined } as RequestDraft<A>;
}

/** ApiVersions has no software version, but the highest metadata.version identifies a release. */
function releaseOf(versions: NodeVersions | undefined): string {
  const level = versions?.supportedFeatures.get("metadata.version")?.[1];
  if (level === undefined) return "";
  return ` (metadata.version up to ${METADATA_VERSIONS.get(level) ?? level})`;
}
