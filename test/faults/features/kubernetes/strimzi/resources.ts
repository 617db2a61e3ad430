// The Kafka cluster that is migrated: the shop's three combined nodes, topics and users.

import { parseAllDocuments } from "yaml";
import { manifest } from "../../../../kubernetes/strimzi/resources.ts";

export interface Case {
  /** More fields of `spec.kafka`. */
  readonly fields?: object;
  /** The config key because of which Odradek does not start. */
  readonly rejectedKey?: string;
}

export const CASES: ReadonlyMap<string, Case> = new Map<string, Case>([
  ["roll", {}],
  [
    "rejected",
    {
      fields: { quotas: { type: "strimzi", producerByteRate: 100_000_000 } },
      rejectedKey: "client.quota.callback.class",
    },
  ],
]);

/** For the load generator, whose clients do not authenticate. */
export const PLAIN_LISTENER = { name: "plain", port: 9092, type: "internal", tls: false } as const;

interface Resource {
  readonly spec: { readonly kafka?: { readonly listeners: readonly object[] } };
}

/** A `List` for `kubectl apply`. It names no image, so the operator runs its default Kafka. */
export async function resourcesOf({ fields }: Case): Promise<string> {
  const items = parseAllDocuments(await manifest("shop.yaml")).map((document): object => {
    const resource = document.toJS() as Resource;
    const { spec } = resource;
    if (spec.kafka === undefined) return resource;
    const kafka = {
      ...spec.kafka,
      listeners: [...spec.kafka.listeners, PLAIN_LISTENER],
      authorization: { type: "simple", superUsers: ["ANONYMOUS"] },
      // Without a security context, each image runs as its own user.
      template: undefined,
      ...fields,
    };
    return { ...resource, spec: { ...spec, kafka } };
  });
  return JSON.stringify({ apiVersion: "v1", kind: "List", items });
}
