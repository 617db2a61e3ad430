// Has a broker verify the objects of a tiered partition, one slice per request.

import { reason, safeInteger, type TopicPartition } from "@odradek/base";
import { BrokerRefused, type Cluster } from "@odradek/client";
import { mayRetry, throwIfRefused } from "@odradek/client/refused";
import { VerifyRemoteLog } from "@odradek/protocol/messages/odradek/verify_remote_log";
import type { TieredPartitionReport } from "./problems.ts";

export interface RemoteLogVerification extends TopicPartition {
  readonly segments: number;
  readonly bytes: number;
  /** Missing and corrupt objects. */
  readonly problems: readonly string[];
  /** Why the check is incomplete; null if it reached the end. */
  readonly error: string | null;
}

export interface RemoteVerifyOptions {
  readonly isDeep: boolean;
  /** Called with the size of the segments that each slice has finished. */
  readonly progress: (bytes: number) => void;
}

const PROBLEMS_MAX = 1000;

/** Needs Alter on the cluster. */
export async function verifyRemoteLog(
  cluster: Cluster,
  report: TieredPartitionReport,
  { isDeep, progress }: RemoteVerifyOptions,
): Promise<RemoteLogVerification> {
  const { topic, partition, broker } = report;
  const result = { topic, partition, segments: 0, bytes: 0, problems: [] as string[] };
  // The leaders spread the work, but any broker can continue it after a failure.
  let target: "any" | { readonly node: number } = { node: broker };
  const failOver = (error: unknown): never => {
    if (!(error instanceof BrokerRefused)) target = "any";
    throw error;
  };
  const verifyFrom = async (fromOffset: bigint) => {
    const request = { topic, partition, fromOffset, isDeep };
    const link = await cluster.link(target);
    const response = await link.ask(VerifyRemoteLog, request, { isUnlisted: true });
    throwIfRefused(response.errorCode, response.errorMessage);
    return response;
  };
  try {
    for (let offset = 0n; result.problems.length < PROBLEMS_MAX;) {
      const slice = await cluster.persist(() => verifyFrom(offset).catch(failOver));
      result.segments += slice.segments;
      result.bytes += safeInteger(slice.bytes);
      result.problems.push(...slice.problems);
      progress(safeInteger(slice.bytes));
      offset = slice.nextOffset;
      if (offset >= 0n) continue;
      result.problems.push(...missingEnd(report, safeInteger(slice.endOffset)));
      return { ...result, error: null };
    }
    return { ...result, error: `stopped after ${PROBLEMS_MAX} problems` };
  } catch (error) {
    if (!mayRetry(error)) throw error;
    const hint = error instanceof BrokerRefused ? "" : "; check the broker and the object store";
    return { ...result, error: reason(error) + hint };
  }
}

/** An emptied or rolled-back prefix is consistent in itself, but ends before the broker expects. */
function missingEnd(report: TieredPartitionReport, manifestEnd: number): string[] {
  const expectedEnd = Math.max(report.uploadedOffset + 1, report.localStartOffset);
  const first = Math.max(manifestEnd, report.logStartOffset);
  if (manifestEnd < 0 || first >= expectedEnd) return [];
  return [`Offsets ${first} to ${expectedEnd - 1}: no manifest in the store lists them`];
}
