// The message for a record that a command could not produce.

import { reason } from "@odradek/base";

/** Names the topic, unless the client's error already does. */
export function sendFailure(topic: string, error: unknown): string {
  const cause = reason(error);
  return cause.startsWith("Cannot write to ") ? cause : `Cannot write to topic ${topic}: ${cause}`;
}
