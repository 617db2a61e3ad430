// Remembers a change whose response was lost. If the user confirms it again, it is sent with the
// same Idempotency-Key, so that the node returns the first result.

interface Attempt {
  readonly content: string;
  readonly key: string;
  readonly nodeId: number;
  /** Epoch ms. A monotonic clock stands still while the computer is suspended. */
  readonly sentAtMs: number;
}

let unanswered: Attempt | undefined;

/** `nodeId` serves the page. Call `forgetUnanswered` when the node has responded. */
export function idempotencyHeaders(
  name: string,
  input: unknown,
  nodeId: number,
): Record<string, string> {
  const content = JSON.stringify([name, input]);
  if (unanswered?.content === content) {
    const ageMs = Math.max(1, Date.now() - unanswered.sentAtMs);
    return {
      "idempotency-key": unanswered.key,
      "odradek-attempt-age-ms": `${ageMs}`,
      "odradek-attempt-node": `${unanswered.nodeId}`,
    };
  }
  // `crypto.randomUUID` is missing without HTTPS.
  const key = crypto.getRandomValues(new Uint32Array(4)).join("-");
  unanswered = { content, key, nodeId, sentAtMs: Date.now() };
  return { "idempotency-key": key };
}

export function hasUnanswered(): boolean {
  return unanswered !== undefined;
}

/** With `key`, a late response does not end the attempt of a later dialog. */
export function forgetUnanswered(key = unanswered?.key): void {
  if (key === unanswered?.key) unanswered = undefined;
}
