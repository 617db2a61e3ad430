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

/** Adds the queue's name to an error of a broker that ends a run. */
export function explained(error: unknown, groupId: string): unknown {
  if (!(error instanceof BrokerRefused)) return error;
  return new BrokerRefused(error.error, `Cannot run queue "${groupId}": ${error.message}`);
}

/** Adds the remedy, if there is one, to an error of the share group. */
export function withRemedy(error: unknown): unknown {
  // Odradek's own message has the command.
  if (!(error instanceof BrokerRefused) || error.message.includes("share.version=")) return error;
  const remedy = REMEDIES[error.error];
  if (remedy === undefined) return error;
  return new BrokerRefused(error.error, `${error.message.replace(/\.$/, "")}. ${remedy}`);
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
