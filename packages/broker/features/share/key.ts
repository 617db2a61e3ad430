// The key of a share partition, `group:topicId:partition`, whose hash selects its coordinator.

import { uuidFromBytes } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { SharePartitionRef } from "../../coordinators/share_state.ts";

export function shareKeyOf({ groupId, topicId, partition }: SharePartitionRef): string {
  return `${groupId}:${topicId}:${partition}`;
}

/** A group id may contain colons. Kafka also accepts base64 padding and trailing colons. */
const KEY = /^(.*):([\w-]{22})(?:==)?:([+-]?\d+):*$/s;

/** Parses the key of a FindCoordinator request. Throws Refusal INVALID_REQUEST. */
export function parseShareKey(key: string): SharePartitionRef {
  const [, groupId = "", id = "", digits = ""] = KEY.exec(key) ?? [];
  const partition = Number(digits);
  if (groupId.trim() === "" || partition !== (partition | 0)) {
    const detail = `Invalid share coordinator key "${key}": expected group:topicId:partition`;
    throw new Refusal("INVALID_REQUEST", detail);
  }
  return { groupId, topicId: uuidFromBytes(Buffer.from(id, "base64url")), partition };
}
