// Previews all ACLs of a producer, a consumer or a Kafka Streams application as one change.

import { unwrap } from "@odradek/client";
import { presetAcls } from "@odradek/operations/acls/presets";
import { previewChange } from "@odradek/operations/assessment/assess";
import { list, object, optional, text } from "../input.ts";
import type { PreparedTask } from "../plans.ts";
import { commandLine, route } from "../route.ts";
import { previewOf } from "./operations.ts";

const NAME = text(1000, 1);
const NAMES = optional(list(NAME, 50));

const planPreset = route({
  input: object({
    principal: NAME,
    writeTopics: NAMES,
    transactionalIds: NAMES,
    readTopics: NAMES,
    groups: NAMES,
    applicationId: optional(NAME),
  }),
  needs: () => [["Alter", "cluster"]],
  async run(preset, context) {
    const { principal } = preset;
    const acls = presetAcls(preset);
    const byResource = Map.groupBy(acls, ({ resourceType, resourceName, patternType }) => {
      if (patternType === "prefixed")
        return `every ${resourceType} that starts with ${resourceName}`;
      return resourceName === "*" ? `every ${resourceType}` : `${resourceType} ${resourceName}`;
    });
    const steps = Array.from(byResource, ([resource, some]) => {
      return `Allow ${some.map(({ operation }) => operation).join(", ")} on ${resource}`;
    });
    const commands = Array.from(byResource.values(), (some) => {
      const { resourceType, resourceName = "", patternType } = some[0] ?? {};
      return commandLine(context.options, [
        ...["acls", "add", "--allow-principal", principal, `--${resourceType}`, resourceName],
        ...(patternType === "prefixed" ? ["--resource-pattern-type", patternType] : []),
        ...some.flatMap(({ operation }) => ["--operation", operation]),
      ]);
    });
    const replan = () => previewChange(context.cluster, { createAcl: acls });
    const task: PreparedTask = {
      title: `Grant access to ${principal}`,
      resources: [{ type: "User", name: principal.replace(/^User:/, "") }],
      command: commands.join(" &&\n"),
      replan,
      async run({ cluster }) {
        for (const outcome of (await cluster.admin.createAcls(acls)).values()) unwrap(outcome);
      },
    };
    return previewOf({ steps, ...(await replan()) }, task, context);
  },
});

export const ACL_PRESET_ROUTES = { "acls.planPreset": planPreset };
