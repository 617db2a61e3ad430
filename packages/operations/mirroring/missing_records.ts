// Counts the source's records that a cutover would leave behind. Only a known loss needs a flag:
// every failover may lack the last moments before an outage. Pure.

import type { MirrorPartitionStatus } from "@odradek/protocol/messages/odradek/mirrors";
import type { Consequence } from "../assessment/change.ts";
import { recordsText } from "../assessment/expiry.ts";
import { counted, durationText, placeName } from "../texts.ts";

type Partitions = readonly MirrorPartitionStatus[];

/** The records below the log starts of the mirrors. A switch leaves them at the source. */
export function missingOldRecords(partitions: Partitions, isSwitch = false): Consequence[] {
  const shorter = partitions.filter(
    (one) => one.sourceStartOffset >= 0 && one.sourceStartOffset < one.startOffset,
  );
  // The source of a switch is Odradek, which expires by timestamp whatever its cluster id.
  const expired = isSwitch ? ["expired", "unproven"] : ["expired"];
  const byExpiry = Map.groupBy(shorter, ({ oldRecords }) => expired.includes(oldRecords));
  return [...byExpiry].map(([isExpired, some]) => {
    const count = some.reduce((sum, one) => sum + one.startOffset - one.sourceStartOffset, 0);
    const cause = isExpired
      ? "are past its retention, or that this cluster deleted as the primary"
      : "retention has deleted here, or that precede --start-time";
    const message =
      `The source still has about ${recordsText(count)} of ` +
      `${counted("partition", some.map(placeName))} that ${cause}`;
    const lost = some.filter((one) => !isExpired && !(isSwitch && one.oldRecords === "omitted"));
    const needsOverride = lost.some(({ state }) => state === "mirroring");
    return { kind: "data-loss", needsOverride, message };
  });
}

/** The records beyond the ends of the mirrors, for each topic. */
export function missingNewRecords(partitions: Partitions): Consequence[] {
  return [...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, own]) => {
    const count = own
      .filter(({ highWatermark }) => highWatermark >= 0)
      .reduce((sum, one) => sum + Math.max(0, one.sourceEndOffset - one.highWatermark), 0);
    const isUnfinished = own.some(
      (one) =>
        one.isFirstCopy && (one.sourceEndOffset < 0 || one.highWatermark < one.sourceEndOffset),
    );
    const stopped = own.find(({ state }) => state === "paused" || state === "halted")?.state;
    const known = [
      ...(stopped ? [`is ${stopped}`] : []),
      ...(count > 0 ? [`lacks at least ${count} offsets`] : []),
      ...(isUnfinished ? ["has not finished its first copy"] : []),
    ];
    const lead = known.length > 0 ? `${known.join(", ")}, and ` : "";
    const message = `Topic ${topic} ${lead}may lack ${isUnfinished ? ANY_AGE : tailText(own)}`;
    return { kind: "data-loss", needsOverride: known.length > 0, message };
  });
}

const ANY_AGE = "records of any age";

function tailText(partitions: Partitions): string {
  if (partitions.some(({ lagMs }) => lagMs < 0)) return `${ANY_AGE}: its lag is unknown`;
  const lagMs = partitions.reduce((max, one) => Math.max(max, one.lagMs), 1000);
  return `what the source received in the last ${durationText(lagMs)}`;
}
