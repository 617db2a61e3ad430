// Moves the old primary's groups back to where its logs will continue. The new primary's records
// soon fill the truncated offsets, so a group that stayed beyond them would skip records unnoticed.

import { ReviewMirrorGroups } from "@odradek/protocol/messages/odradek/mirror_sync";
import { waitUntil } from "../../operation.ts";
import { counted } from "../../texts.ts";
import { sendToAll } from "../requests.ts";
import type { ComparedTopic, Reversal } from "./state.ts";

/** Twice the default session timeout, after which a crashed member is no longer listed. */
const TIMEOUT_MS = 90_000;

/** Throws OperationFailed unless every group was checked, and none is left beyond a log's end. */
export async function resetDivergedGroups(
  { old, sourceLink: link }: Reversal,
  topics: readonly ComparedTopic[],
): Promise<void> {
  const ends = topics.flatMap(({ name: topic, logs, recopyCause }) =>
    logs.map(({ divergingOffset, endOffset }, partition) => ({
      topic,
      partition,
      // A replaced topic's offsets need no reset, but a member could commit its position again.
      offset: recopyCause === undefined ? Math.min(divergingOffset, endOffset) : -1,
      isTruncated: recopyCause !== undefined || divergingOffset < endOffset,
    })),
  );
  if (ends.length === 0) return;
  let left: string[] = [];
  const attempt = async (): Promise<true | undefined> => {
    const request = { link, ends, resets: true, areFenced: true };
    const rows = (await sendToAll(old, ReviewMirrorGroups, request)).flatMap(
      ({ groups }) => groups,
    );
    const idsIn = (...states: string[]): string[] => [
      ...new Set(rows.filter(({ state }) => states.includes(state)).map(({ groupId }) => groupId)),
    ];
    const reset = idsIn("reset");
    const message = `Reset ${counted("group", reset)} to the diverging offsets`;
    if (reset.length > 0) old.report({ type: "step", message });
    const wasWaiting = left.length > 0;
    left = idsIn("beyond", "hidden");
    if (left.length > 0 && !wasWaiting) {
      const waiting = `Waiting for ${counted("group", left)} to leave the old primary`;
      old.report({ type: "step", message: waiting });
    }
    return left.length === 0 || undefined;
  };
  const timeoutMessage = (): string =>
    `Cannot check or reset ${counted("group", left)} at the old primary: ` +
    "stop their consumers there, start its brokers, and run the command again";
  await waitUntil(old, attempt, { timeoutMs: TIMEOUT_MS, timeoutMessage });
}
