// Creates the topics of a test.

import { type Admin, BrokerRefused, unwrap } from "@odradek/client";

type Topics = Parameters<Admin["createTopics"]>[0];

/** Accepts existing topics: on a busy machine a retry finds what the first attempt created. */
export async function ensureTopics(admin: Admin, topics: Topics): Promise<void> {
  for (const outcome of (await admin.createTopics(topics)).values()) {
    const exists = outcome instanceof BrokerRefused && outcome.error === "TOPIC_ALREADY_EXISTS";
    if (!exists) unwrap(outcome);
  }
}
