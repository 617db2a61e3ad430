// What request handlers reach: each takes the few of these that it needs.

import type { Clock, NodeId, Random, Uuid } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { AclIndex } from "@odradek/metadata/access/acl_index";
import type { ClientAuthentication, NodePrincipal } from "@odradek/metadata/access/principals";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type {
  ClientQuotas,
  Hooks,
  Logger,
  LogLevels,
  TellReport,
  ThreadBounds,
  ThreadCounters,
} from "@odradek/network";
import type { TieredStorage } from "@odradek/tiered/contract";
import type { AuthenticationProblem } from "@odradek/network/security/sasl/health";
import type { BackupService } from "../features/backup/service.ts";
import type { BrokerLinks } from "../cluster/broker_links.ts";
import type { Coordinators } from "../coordinators/coordinators.ts";
import type { RemoteReader } from "../features/tiering/reading/remote_reader.ts";
import type { GroupTypes } from "../groups/fold.ts";
import type { ControllerLink } from "../cluster/controller_link.ts";
import type { MirrorService } from "../features/mirroring/service.ts";
import type { LogDirs } from "../directories/log_directories.ts";
import type { PartitionService } from "../partitions/service.ts";
import type { ShareService } from "../features/share/partitions/service.ts";
import type { ProducerIds } from "../cluster/producer_ids.ts";
import type { SchemaValidation } from "../features/schemas/schema_validation.ts";
import type { SessionCache } from "../sessions/session_cache.ts";
import type { LocalShareCoordinators } from "../features/share/client/local.ts";
import type { ShareStateClient } from "../coordinators/share_state.ts";
import type { ShareSessions } from "../features/share/share_sessions.ts";
import type { ReceiveMetrics } from "../features/telemetry/receiver.ts";
import type { TransactionTypes } from "../transactions/types.ts";
import type { ProducerFloods } from "./producer_floods.ts";

export interface Services {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** The newest: not to be kept. */
  readonly config: ResolvedConfig;
  /** Throws Fault "configuration" if the listeners could not go on with another configuration. */
  readonly checkListeners: (config: ResolvedConfig, keys: readonly string[]) => Promise<void>;
  /** The newest that this reactor has folded. */
  readonly image: () => ClusterImage;
  readonly partitions: PartitionService;
  /** Returns undefined on a broker without tiered storage. */
  readonly reader?: () => RemoteReader | undefined;
  readonly controller: ControllerLink;
  /** Connections to other brokers. */
  readonly links: BrokerLinks;
  readonly producerIds: ProducerIds;
  readonly sessions: SessionCache;
  readonly shares: ShareService;
  readonly shareSessions: ShareSessions;
  /** The reactor that owns a partition, by number. Absent: connections do not move to it. */
  readonly ownerOf?: (topicId: Uuid, partition: number) => number;
  readonly groups: Coordinators<GroupTypes>;
  readonly transactions: Coordinators<TransactionTypes>;
  /** The share coordinators of the cluster, and those of this broker. */
  readonly shareState: ShareStateClient;
  readonly shareCoordinators: Pick<LocalShareCoordinators, "send">;
  /** Absent: no topic validates schemas. */
  readonly schemas?: SchemaValidation;
  /** As `SharedByReactors.sessionEndMs`. */
  readonly sessionEndMs?: (() => number) | undefined;
  readonly nodePrincipals?: () => readonly NodePrincipal[];
  readonly clientAuthentication?: (config: ResolvedConfig) => ClientAuthentication;
  readonly authenticationProblems?: () => readonly AuthenticationProblem[];
  readonly hooks: Hooks;
  /** The index of the ACLs in `image()`; undefined without an authorizer. */
  readonly aclIndex?: () => AclIndex | undefined;
  /** Absent: no client has a quota. */
  readonly quotas?: ClientQuotas;
  readonly loggers: LogLevels;
  readonly logger: Pick<Logger, "warn" | "audit">;
  readonly counters?: Pick<ThreadCounters, "violatedPolicy"> | undefined;
  readonly logDirs: LogDirs;
  readonly backup: BackupService;
  readonly mirrors: MirrorService;
  /** Absent without tiered storage. */
  readonly tiered?: Pick<TieredStorage, "verify"> | undefined;
  readonly clock: Clock;
  readonly random: Random;
  /** What clients may use of this node, and where it is said that one was refused more. */
  readonly bounds: Pick<ThreadBounds, "met">;
  readonly rejectingLimits?: ThreadBounds["rejectingLimits"];
  /** Absent: no client is singled out by the limit on producer states. */
  readonly floods?: ProducerFloods | undefined;
  /** The heap limit of a reactor, if it is known. */
  readonly heapBytes?: number | undefined;
  /** See `nodeReportEndpoint`. */
  readonly tellReport?: TellReport | undefined;
  /** Absent: no metrics are requested from clients. */
  readonly receiveMetrics?: ReceiveMetrics | undefined;
}

/**
 * Copies the services of Produce, Fetch and ShareFetch. V8 stores an object literal with a getter
 * as a hash table, which is slow to read; a getter on the prototype avoids that.
 */
export function forDataPath<S extends Partial<Services>>(services: S): S {
  const { image, partitions, sessions, hooks, quotas, clock, ownerOf } = services;
  const { shares, shareSessions, schemas, reader } = services;
  const prototype = {
    get config() {
      return services.config;
    },
  };
  const fields = { image, partitions, sessions, hooks, quotas, clock, ownerOf, reader };
  return Object.assign(Object.create(prototype), fields, { shares, shareSessions, schemas });
}
