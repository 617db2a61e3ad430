// The metadata log of a stopped node, opened to force a new quorum on it.

import {
  type Epoch,
  epoch,
  METADATA_TOPIC,
  NO_NODE,
  type NodeId,
  offset,
  type Uuid,
} from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import {
  applyBatch,
  EMPTY_STATE,
  metadataBatch,
  type MetadataState,
  recordVersion,
} from "@odradek/metadata";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { readBatches } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { encodeMetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import { isDynamic, type RaftEndpoint, type Voter, VoterSet } from "@odradek/raft";
import { readCheckpointTimestamp } from "../checkpoint_file.ts";
import { type MetadataLogContext, openMetadataLog } from "../metadata_log.ts";
import { leaderChangeBatch, votersBatch } from "../quorum/control_batches.ts";
import { firstVoters, KRAFT_VERSIONS } from "../quorum/first_voters.ts";
import { visitBatches } from "../quorum/log/stored_batches.ts";
import { readQuorumState, writeQuorumState } from "../quorum/quorum_state_file.ts";
import { readBootstrap } from "../snapshots/bootstrap.ts";
import { loadNewestSnapshot } from "../snapshots/load.ts";
import { snapshotFileName } from "../snapshots/stored.ts";
import { IsrHistory } from "./isr_history.ts";
import { EPOCH_GAP, recoveryRecords } from "./recovery_records.ts";

export interface StoredQuorumOptions extends MetadataLogContext {
  readonly node: NodeConfig;
  readonly directoryId: Uuid;
  /** The node's advertised controller listeners. */
  readonly endpoints: readonly RaftEndpoint[];
  readonly warn: (message: string) => void;
}

interface StoredContent {
  readonly log: PartitionLog;
  readonly state: MetadataState;
  readonly voters: VoterSet;
  readonly lastRecordMs: number;
  readonly history: IsrHistory;
}

/** Keeps each batch far below the size that a follower fetches. */
const RECORDS_PER_BATCH = 1000;

export class StoredQuorum implements AsyncDisposable {
  /** The metadata at the log end. Recovery commits the whole log. */
  readonly state: MetadataState;
  readonly voters: VoterSet;
  /** The timestamp of the last batch; 0 if unknown. */
  readonly lastRecordMs: number;
  readonly history: IsrHistory;
  readonly #log: PartitionLog;
  readonly #options: StoredQuorumOptions;

  private constructor(options: StoredQuorumOptions, content: StoredContent) {
    this.#options = options;
    this.#log = content.log;
    this.state = content.state;
    this.voters = content.voters;
    this.lastRecordMs = content.lastRecordMs;
    this.history = content.history;
  }

  /** Like a start, it cuts a torn tail off the log. The caller must hold the directory's lock. */
  static async open(options: StoredQuorumOptions): Promise<StoredQuorum> {
    const { node, files, clock, warn } = options;
    const directory = `${node.metadataLogDir}/${METADATA_TOPIC}-0`;
    const newest = await loadNewestSnapshot({ files, clock }, directory, warn);
    const request = { directory, config: node.config, wasClean: false, snapshot: newest };
    const log = await openMetadataLog(request, options);
    const { metadataLogDir } = node;
    const { loaded } = await readBootstrap({ files, metadataLogDir, log, newest });
    let state = loaded?.state ?? EMPTY_STATE;
    let lastRecordMs =
      loaded === undefined
        ? 0
        : await readCheckpointTimestamp(files, `${directory}/${snapshotFileName(loaded)}`);
    const history = new IsrHistory();
    await visitBatches(log, loaded?.endOffset ?? 0, (batch) => {
      const decoded = metadataBatch(batch);
      lastRecordMs = batch.maxTimestamp;
      const exit = { offset: batch.baseOffset, timestampMs: lastRecordMs };
      history.follow(state.image, decoded.records, exit);
      state = applyBatch(state, decoded);
    });
    const voters = (await firstVoters({ ...options, loaded, log })).latest;
    return new StoredQuorum(options, { log, state, voters, lastRecordMs, history });
  }

  get isDynamic(): boolean {
    return isDynamic(this.voters);
  }

  /** The voters other than this node. */
  get otherVoters(): Voter[] {
    return [...this.voters].filter(({ id }) => id !== this.#options.node.nodeId);
  }

  /** Whether this node can elect itself. */
  get isOnlyVoter(): boolean {
    const { node, directoryId } = this.#options;
    return this.voters.isOnlyVoter({ id: node.nodeId, directoryId });
  }

  /**
   * Appends a new epoch that this node leads. The voters change last, so after a crash the node
   * either still lacks a quorum or has all records; running this again is harmless. `lost` are the
   * brokers whose log directories are gone.
   */
  async recover(
    lost: readonly NodeId[],
  ): Promise<{ readonly epoch: Epoch; readonly endOffset: number }> {
    const { node, files, clock } = this.#options;
    const [log, leaderId, timestamp] = [this.#log, node.nodeId, clock.now()];
    const { image } = this.state;
    const persisted = await readQuorumState(files, log.directory);
    const newEpoch = epoch(Math.max(persisted.epoch, image.epoch) + EPOCH_GAP);
    const election = { epoch: newEpoch, leaderId: NO_NODE, votedFor: undefined };
    await writeQuorumState(files, log.directory, { ...election, nodeId: leaderId });
    const append = (bytes: Uint8Array): void => log.append([...readBatches(bytes)]);
    const next = () =>
      ({ type: "append", baseOffset: offset(log.endOffset), epoch: newEpoch }) as const;
    const change = { leaderId, voters: [...this.voters], grantingVoters: [this.#self] };
    const leaderChange = { kind: "leader change", ...change } as const;
    append(leaderChangeBatch({ ...next(), ...leaderChange }, timestamp));
    const options = { lost, survivor: leaderId, history: this.history, config: node.config };
    const records = recoveryRecords(this.state, options).map((record) => ({
      value: encodeMetadataRecord(record, recordVersion(record.type, image)),
    }));
    for (let at = 0; at < records.length; at += RECORDS_PER_BATCH) {
      const header = { baseOffset: log.endOffset, leaderEpoch: newEpoch, timestamp };
      append(buildBatch(records.slice(at, at + RECORDS_PER_BATCH), header));
    }
    await log.flush();
    for (const voters of this.isDynamic ? stepsToSoleVoter(this.voters, this.#self) : []) {
      append(votersBatch({ ...next(), kind: "voters", voters }, timestamp));
    }
    await log.flush();
    return { epoch: newEpoch, endOffset: log.endOffset };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#log.close();
  }

  get #self(): Voter {
    const { node, directoryId, endpoints } = this.#options;
    const known = this.voters.get(node.nodeId)?.endpoints;
    return {
      id: node.nodeId,
      directoryId,
      endpoints: known ?? endpoints,
      kraftVersions: KRAFT_VERSIONS,
    };
  }
}

/** Consecutive voter sets differ by one voter, as in every log that Kafka writes (KIP-853). */
function stepsToSoleVoter(voters: VoterSet, self: Voter): VoterSet[] {
  const others = [...voters].filter(({ id }) => id !== self.id);
  const hasFormerDirectory = !voters.has(self) && others.length < voters.size;
  const steps = hasFormerDirectory && others.length > 0 ? [others] : [];
  for (let count = others.length - Number(voters.has(self)); count >= 0; count--) {
    steps.push([self, ...others.slice(0, count)]);
  }
  return steps.map((step) => new VoterSet(step));
}
