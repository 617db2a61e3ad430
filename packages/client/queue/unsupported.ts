// The error for a cluster that cannot serve a queue.

import { addressText } from "@odradek/base";
import { ShareAcknowledge } from "@odradek/protocol/messages/share_acknowledge";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import type { Link } from "../cluster/link.ts";
import { BrokerRefused } from "../refused.ts";

/** The first version with a strict record limit (KIP-1206) and renewals (KIP-1222). */
const VERSION_MIN = 2;

/** Throws BrokerRefused UNSUPPORTED_VERSION if the broker is too old. */
export function requireShareApis(link: Link): void {
  const versions = [link.versionOf(ShareFetch), link.versionOf(ShareAcknowledge)];
  if (versions.every((version) => (version ?? 0) >= VERSION_MIN)) return;
  const why = `${addressText(link.address)} does not support ShareFetch version ${VERSION_MIN}`;
  throw new BrokerRefused("UNSUPPORTED_VERSION", why);
}

/** Adds the queue and, if there is one, the remedy to an error of a broker that ends a run. */
export function explained(error: unknown, groupId: string): unknown {
  if (!(error instanceof BrokerRefused)) return error;
  const what = `Cannot run queue "${groupId}": ${error.message.replace(/\.$/, "")}`;
  // Odradek's own message has the command.
  const remedy = what.includes("share.version=") ? undefined : REMEDIES[error.error];
  return new BrokerRefused(error.error, remedy === undefined ? what : `${what}. ${remedy}`);
}

const REMEDIES: Partial<Record<BrokerRefused["error"], string>> = {
  UNSUPPORTED_VERSION:
    "A queue needs share groups: Odradek, or Kafka 4.2 or later, with the feature share.version. " +
    "Enable it with `odradek features upgrade --feature share.version=1`, or use a consumer",
  GROUP_ID_NOT_FOUND: "A group of another type has this name: choose another name",
  GROUP_MAX_SIZE_REACHED: "Run fewer workers with more concurrency, or raise group.share.max.size",
  GROUP_AUTHORIZATION_FAILED: "The user needs READ on the group",
  TOPIC_AUTHORIZATION_FAILED: "The user needs READ on the topics",
};
