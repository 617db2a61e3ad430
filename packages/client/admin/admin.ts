// The admin client describes and changes a cluster. Brokers refuse the items of a request one by
// one, so that most methods return a map of outcomes; `unwrap` throws those that are refusals.

import type { TopicPartition } from "@odradek/base";
import type { NodeVersions } from "@odradek/network/outgoing/node_versions";
import type { Connections } from "../cluster/connections.ts";
import type { TopicView } from "../cluster/view.ts";
import type { FoundOffset, OffsetOptions, OffsetQuery } from "../consumer/offsets.ts";
import { rejectExtraArguments } from "../options/extra_arguments.ts";
import { owning } from "../options/owning.ts";
import { type Acl, type AclFilter, createAcls, deleteAcls, describeAcls } from "./security/acls.ts";
import {
  alterConfigs,
  type AlterOptions,
  type ConfigChange,
  listConfigResources,
} from "./alter_configs.ts";
import {
  type ConfigEntry,
  type ConfigResource,
  describeConfigs,
  type DescribeConfigsOptions,
} from "./configs.ts";
import {
  describeCluster,
  type DescribeClusterOptions,
  type DescribedCluster,
  describeOffer,
} from "./describe_cluster.ts";
import {
  type DescribedTopic,
  describeTopics,
  type DescribeTopicsOptions,
} from "./describe_topics.ts";
import { type ElectedPartition, electLeaders, type ElectionType } from "./elections.ts";
import { GroupAdmin } from "./groups/group_admin.ts";
import {
  alterReplicaLogDirs,
  type DescribedLogDir,
  describeLogDirs,
  type ReplicaMove,
} from "./log_dirs.ts";
import type { Outcome } from "./outcome.ts";
import {
  abortTransaction,
  type DescribedProducer,
  describeProducers,
  type DescribeProducersOptions,
  type HangingTransaction,
} from "./transactions/producers.ts";
import {
  addVoter,
  type DescribedQuorum,
  describeQuorum,
  type FeatureChange,
  type NewVoter,
  removeVoter,
  unregisterBroker,
  unregisterController,
  updateFeatures,
  type VoterKey,
} from "./quorum.ts";
import {
  alterQuotas,
  type DescribedQuota,
  describeQuotas,
  type QuotaChange,
  type QuotaFilter,
} from "./quotas.ts";
import {
  alterReassignments,
  listReassignments,
  type NewReassignment,
  type Reassignment,
  type ReassignOptions,
} from "./reassignments.ts";
import {
  alterScramUser,
  type DescribedScramUser,
  describeScramUsers,
  type ScramChange,
} from "./security/scram.ts";
import {
  createDelegationToken,
  type DelegationToken,
  describeDelegationTokens,
  expireDelegationToken,
  type NewDelegationToken,
  renewDelegationToken,
} from "./security/tokens.ts";
import {
  type CreatedTopic,
  type CreateOptions,
  createPartitions,
  createTopics,
  deleteRecords,
  deleteTopics,
  listOffsets,
  type NewPartitions,
  type NewTopic,
  type RecordsToDelete,
} from "./topics.ts";
import {
  type DescribedTransaction,
  describeTransactions,
  type ListedTransaction,
  listTransactions,
  terminateTransaction,
  type TransactionFilter,
} from "./transactions/transactions.ts";

/**
 * The admin client. Every method rejects with Fault "network" if no broker is reachable, and with
 * BrokerRefused if a broker rejects the whole request. A returned map is keyed by the items that
 * were passed in; read its values with `unwrap`.
 */
export class Admin extends GroupAdmin {
  static {
    rejectExtraArguments(Admin);
  }

  readonly #cluster: Connections;

  constructor(cluster: Connections) {
    super(cluster);
    this.#cluster = cluster;
  }

  createTopics(
    topics: readonly NewTopic[],
    options?: CreateOptions,
  ): Promise<Map<NewTopic, Outcome<CreatedTopic>>> {
    return owning(createTopics)(this.#cluster, topics, options);
  }

  deleteTopics(names: readonly string[]): Promise<Map<string, Outcome<true>>> {
    return owning(deleteTopics)(this.#cluster, names);
  }

  createPartitions(
    topics: readonly NewPartitions[],
    options?: CreateOptions,
  ): Promise<Map<NewPartitions, Outcome<true>>> {
    return owning(createPartitions)(this.#cluster, topics, options);
  }

  /** All topics, sorted by name. */
  async listTopics(): Promise<TopicView[]> {
    const topics = await this.#cluster.persist(() => this.#cluster.topics());
    return topics.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  describeTopics(
    names: readonly string[],
    options?: DescribeTopicsOptions,
  ): Promise<Map<string, Outcome<DescribedTopic>>> {
    return owning(describeTopics)(this.#cluster, names, options);
  }

  /** Looks up partition offsets by timestamp, or by one of `OFFSET_TIMES`. */
  listOffsets<Q extends OffsetQuery>(
    queries: readonly Q[],
    options?: OffsetOptions,
  ): Promise<Map<Q, Outcome<FoundOffset>>> {
    return owning(listOffsets<Q>)(this.#cluster, queries, options);
  }

  /** Deletes records from the start of partitions. Returns the new log start offsets. */
  deleteRecords(cuts: readonly RecordsToDelete[]): Promise<Map<RecordsToDelete, Outcome<number>>> {
    return owning(deleteRecords)(this.#cluster, cuts);
  }

  describeConfigs(
    resources: readonly ConfigResource[],
    options?: DescribeConfigsOptions,
  ): Promise<Map<ConfigResource, Outcome<ConfigEntry[]>>> {
    return owning(describeConfigs)(this.#cluster, resources, options);
  }

  /** Alters configurations incrementally. Each resource's change is atomic. */
  alterConfigs(
    changes: readonly ConfigChange[],
    options?: AlterOptions,
  ): Promise<Map<ConfigChange, Outcome<true>>> {
    return owning(alterConfigs)(this.#cluster, changes, options);
  }

  /** Lists the resources of these types that have a configuration. */
  listConfigResources(types: readonly ConfigResource["type"][]): Promise<ConfigResource[]> {
    return owning(listConfigResources)(this.#cluster, types);
  }

  /** The quotas of entities that have exactly the types in the filter. */
  describeQuotas(filter: QuotaFilter): Promise<DescribedQuota[]> {
    return owning(describeQuotas)(this.#cluster, filter);
  }

  alterQuotas(changes: readonly QuotaChange[]): Promise<Map<QuotaChange, Outcome<true>>> {
    return owning(alterQuotas)(this.#cluster, changes);
  }

  /** The SCRAM credentials of all users, or of one; empty if there is no such user. */
  describeScramUsers(user?: string): Promise<DescribedScramUser[]> {
    return describeScramUsers(this.#cluster, user);
  }

  alterScramUser(change: ScramChange): Promise<void> {
    return owning(alterScramUser)(this.#cluster, change);
  }

  /** The log directories of one broker, with their replicas. */
  describeLogDirs(node: number): Promise<DescribedLogDir[]> {
    return describeLogDirs(this.#cluster, node);
  }

  describeCluster(options?: DescribeClusterOptions): Promise<DescribedCluster> {
    return owning(describeCluster)(this.#cluster, options);
  }

  describeQuorum(): Promise<DescribedQuorum> {
    return describeQuorum(this.#cluster);
  }

  /** Adds a controller to the quorum, and resolves when the change is committed (KIP-853). */
  addVoter(voter: NewVoter): Promise<void> {
    return owning(addVoter)(this.#cluster, voter);
  }

  /** Removes a controller from the quorum, and resolves when the change is committed. */
  removeVoter(voter: VoterKey): Promise<void> {
    return owning(removeVoter)(this.#cluster, voter);
  }

  /** Runs a leader election for these partitions, or for all that need one (KIP-460). */
  electLeaders(
    type: ElectionType,
    partitions: readonly TopicPartition[] | "all",
  ): Promise<ElectedPartition[]> {
    return owning(electLeaders)(this.#cluster, type, partitions);
  }

  /** Lists the reassignments in progress, for these partitions or for all. */
  listReassignments(partitions: readonly TopicPartition[] | "all"): Promise<Reassignment[]> {
    return owning(listReassignments)(this.#cluster, partitions);
  }

  /** Starts or cancels partition reassignments (KIP-455). */
  alterReassignments<R extends NewReassignment>(
    reassignments: readonly R[],
    options?: ReassignOptions,
  ): Promise<Map<R, Outcome<true>>> {
    return owning(alterReassignments)(this.#cluster, reassignments, options);
  }

  /** Starts moving replicas between the log directories of their brokers (KIP-113). */
  alterReplicaLogDirs<M extends ReplicaMove>(
    moves: readonly M[],
  ): Promise<Map<M, Outcome<true>>> {
    return owning(alterReplicaLogDirs)(this.#cluster, moves);
  }

  /** Removes a decommissioned broker from the cluster metadata. */
  unregisterBroker(id: number): Promise<void> {
    return unregisterBroker(this.#cluster, id);
  }

  /** Removes the registration of a former voter. Needs `metadata.version` 4.4-IV2. */
  unregisterController(id: number): Promise<void> {
    return unregisterController(this.#cluster, id);
  }

  /** Atomically updates finalized features such as `metadata.version`. */
  updateFeatures(
    changes: readonly FeatureChange[],
    options?: { readonly validateOnly?: boolean },
  ): Promise<void> {
    return owning(updateFeatures)(this.#cluster, changes, options);
  }

  /** The API versions and features that a node supports; by default, an arbitrary node. */
  apiVersions(node?: number): Promise<NodeVersions> {
    return describeOffer(this.#cluster, node);
  }

  /** Lists the ACLs that match the filter. Default: all ACLs. */
  describeAcls(filter?: AclFilter): Promise<Required<Acl>[]> {
    return owning(describeAcls)(this.#cluster, filter);
  }

  /** Creates ACLs. An existing ACL is left unchanged. */
  createAcls<A extends Acl>(acls: readonly A[]): Promise<Map<A, Outcome<true>>> {
    return owning(createAcls)(this.#cluster, acls);
  }

  /** Deletes the ACLs that match each filter, and returns them. */
  deleteAcls<F extends AclFilter>(
    filters: readonly F[],
  ): Promise<Map<F, Outcome<Required<Acl>[]>>> {
    return owning(deleteAcls)(this.#cluster, filters);
  }

  /** Creates a delegation token, with which clients authenticate as its owner (KIP-48). */
  createDelegationToken(token?: NewDelegationToken): Promise<DelegationToken> {
    return owning(createDelegationToken)(this.#cluster, token);
  }

  /** Renews a delegation token. Returns the new expiry time in epoch ms. */
  renewDelegationToken(hmac: Uint8Array, periodMs?: number): Promise<number> {
    return owning(renewDelegationToken)(this.#cluster, hmac, periodMs);
  }

  /** Expires a token after `periodMs`, or immediately if negative. Returns the new expiry time. */
  expireDelegationToken(hmac: Uint8Array, periodMs?: number): Promise<number> {
    return owning(expireDelegationToken)(this.#cluster, hmac, periodMs);
  }

  /** Lists the tokens of these owners, or all tokens that the caller may describe. */
  describeDelegationTokens(owners?: readonly string[]): Promise<DelegationToken[]> {
    return owning(describeDelegationTokens)(this.#cluster, owners);
  }

  listTransactions(filter?: TransactionFilter): Promise<ListedTransaction[]> {
    return owning(listTransactions)(this.#cluster, filter);
  }

  describeTransactions(
    transactionalIds: readonly string[],
  ): Promise<Map<string, Outcome<DescribedTransaction>>> {
    return owning(describeTransactions)(this.#cluster, transactionalIds);
  }

  /** Aborts the open transaction of a transactional id, and fences its producer. */
  terminateTransaction(transactionalId: string): Promise<void> {
    return terminateTransaction(this.#cluster, transactionalId);
  }

  /** The idempotent producers that have written to partitions. */
  describeProducers<P extends TopicPartition>(
    partitions: readonly P[],
    options?: DescribeProducersOptions,
  ): Promise<Map<P, Outcome<DescribedProducer[]>>> {
    return owning(describeProducers)(this.#cluster, partitions, options);
  }

  /** Aborts a hanging transaction, one that its coordinator no longer tracks, in one partition. */
  abortTransaction(hanging: HangingTransaction): Promise<void> {
    return owning(abortTransaction)(this.#cluster, hanging);
  }
}
