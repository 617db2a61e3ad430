// Protects from --prune what the files declare that `apply` found but does not apply.

import { Fault } from "@odradek/base";
import { aclKey, type DeclaredState, quotaKey, resourceLabel, SECTIONS } from "../state.ts";
import { KUSTOMIZATION_FILE } from "./kustomization.ts";
import { parseManifest, type YamlFile } from "./manifest.ts";

/** Other YAML and JSON files, such as CI workflows, need not be valid manifests. */
const MAY_DECLARE = new RegExp(
  `Kafka(Topic|User)|(^|[{,])[ \\t]*["']?(${SECTIONS.join("|")})["']?[ \\t]*:`,
  "m",
);

/** A variable of a shell, Kubernetes, Helm or Jinja. A name with one is often valid YAML. */
const VARIABLE = /\$[{(A-Za-z_]|\{\{/;

/** Returns whether the file may be a manifest. `read` throws Fault if it is unreadable. */
export async function spareSkippedFile(
  manifest: DeclaredState,
  read: () => Promise<YamlFile>,
): Promise<boolean> {
  const { spared, unmanagedTopics, unmanagedUsers } = manifest;
  try {
    const file = await read();
    if (!MAY_DECLARE.test(file.text) && !KUSTOMIZATION_FILE.test(file.path)) return false;
    const skipped = parseManifest([file]);
    const keys = [
      ...skipped.resources.map(resourceLabel),
      ...skipped.users.map(({ name }) => `user ${name}`),
      ...skipped.acls.map(aclKey),
      ...skipped.quotas.map(quotaKey),
    ];
    for (const key of keys) spared.add(key);
    const names = [...keys, ...skipped.unmanagedTopics, ...skipped.unmanagedUsers];
    if (names.some((name) => VARIABLE.test(name))) {
      manifest.unreadable.push(`"${file.path}" has a variable in a name; render it`);
    }
    for (const name of skipped.unmanagedTopics) unmanagedTopics.add(name);
    for (const name of skipped.unmanagedUsers) unmanagedUsers.add(name);
    for (const [path, entry] of skipped.includes) manifest.includes.set(path, entry);
    for (const problem of skipped.unreadable) manifest.unreadable.push(problem);
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    manifest.unreadable.push(error.message);
  }
  return true;
}
