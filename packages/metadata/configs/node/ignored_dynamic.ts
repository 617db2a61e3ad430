// `odradek.ignore.dynamic.configs`: the way to start a node that a dynamic config keeps from
// starting. A dynamic config can only be deleted while the cluster runs, so every startup error
// that one causes must offer this key.

import type { ResolvedConfig } from "../resolved_config.ts";

const KEY = "odradek.ignore.dynamic.configs";

/** Whether this node ignores the dynamic values of a key, both per-broker and cluster-wide. */
export function ignoresDynamic(config: ResolvedConfig, name: string): boolean {
  return config.value(KEY).includes(name);
}

/** The dynamic values that this node applies. Returns the same map if it ignores none. */
export function withoutIgnored(
  config: ResolvedConfig,
  values: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  if (!config.value(KEY).some((name) => values.has(name))) return values;
  return new Map([...values].filter(([name]) => !ignoresDynamic(config, name)));
}

/** The sentence for a startup error that the dynamic configs `names` may have caused. */
export function dynamicConfigRemedy(config: ResolvedConfig, names: readonly string[]): string {
  const all = new Set([...config.value(KEY), ...names]);
  const [what, them] = names.length === 1 ? ["config", "it"] : ["configs", "them"];
  return (
    `To start without the dynamic ${what} ${names.join(", ")}, set ${KEY}=${[...all].join(",")}; ` +
    `then delete ${them} with \`odradek configs alter --delete-config\``
  );
}

/** Startup warnings: the key is meant for recovery, and is easily forgotten afterwards. */
export function ignoredDynamicWarnings(config: ResolvedConfig): string[] {
  const names = config.value(KEY);
  if (names.length === 0) return [];
  const remedy = `delete them from the cluster, then remove ${KEY}`;
  return [`This node ignores the dynamic values of ${names.join(", ")}; ${remedy}`];
}
