// Validates the static TLS settings of a node before it opens a port or starts a thread's work. The
// threads repeat the validation with the dynamic configs, and log the warnings.

import type { Files } from "@odradek/base";
import { type NodeConfig, nodeTls } from "@odradek/metadata/configs/mod";
import { loadMaterial, validateMaterial } from "@odradek/network/security/tls/mod";

/** Throws Fault "configuration", which names the key to change. */
export async function checkOwnCertificates(
  node: NodeConfig,
  files: Pick<Files, "readWhole">,
  nowMs: number,
): Promise<void> {
  for (const use of nodeTls(node)) {
    const settings = use.settings(node.config);
    await validateMaterial(await loadMaterial(settings, files), { ...use, settings, nowMs });
  }
}
