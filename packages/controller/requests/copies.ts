// CreateCopy, CompleteCopy and CopyScramCredentials. They need Alter on the cluster, which is the
// permission to change ACLs: a copy under another name is not protected by those of its source.

import { ZERO_UUID } from "@odradek/base";
import {
  CLUSTER,
  type Endpoint,
  endpoint,
  type Hooks,
  type RequestContext,
} from "@odradek/network";
import {
  CompleteCopy,
  CopyScramCredentials,
  CreateCopy,
} from "@odradek/protocol/messages/odradek/copies";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "../controller.ts";

let decisions: typeof import("../decide/copies/copies.ts") | undefined;

/** A simulation calls this in advance, because an import does not run in simulated time. */
export async function loadCopyDecisions(): Promise<NonNullable<typeof decisions>> {
  return (decisions ??= await import("../decide/copies/copies.ts"));
}

export function copyEndpoints(controller: Controller, hooks: Hooks): Endpoint[] {
  const authorize = (context: RequestContext): void => {
    if (hooks.authorize(context, "Alter", CLUSTER)) return;
    throw new Refusal("CLUSTER_AUTHORIZATION_FAILED", "Alter on the cluster is required");
  };
  const authorizeTopic = (
    context: RequestContext,
    operation: "Read" | "Write" | "Delete",
    name: string,
  ) => {
    if (hooks.authorize(context, operation, { type: "Topic", name })) return;
    throw new Refusal("TOPIC_AUTHORIZATION_FAILED", `${operation} on topic ${name} is required`);
  };
  return [
    endpoint(CreateCopy, {
      async handle(request, context) {
        authorize(context);
        authorizeTopic(context, "Read", request.sourceTopic);
        authorizeTopic(context, "Write", request.name);
        if (request.replacedId !== ZERO_UUID && request.name !== SCHEMAS_TOPIC) {
          authorizeTopic(context, "Delete", request.name);
        }
        const { decideCreateCopy } = await loadCopyDecisions();
        return await controller.decide((next, given) => decideCreateCopy(next, request, given));
      },
      refuse,
    }),
    endpoint(CompleteCopy, {
      async handle(request, context) {
        authorize(context);
        const { decideCompleteCopy } = await loadCopyDecisions();
        return await controller.decide((next) => decideCompleteCopy(next, request));
      },
      refuse,
    }),
    endpoint(CopyScramCredentials, {
      async handle(request, context) {
        authorize(context);
        const { decideCopyScramCredentials } = await loadCopyDecisions();
        return await controller.decide((next) => decideCopyScramCredentials(next, request));
      },
      refuse,
    }),
  ];
}

function refuse(_: unknown, { code, message }: Refusal) {
  return { errorCode: code, errorMessage: message };
}
