// Opens the keystores and truststores of a node's configuration, as its start would.

import { Fault } from "@odradek/base";
import { type NodeConfig, nodeTls } from "@odradek/metadata/configs/mod";
import { loadMaterial } from "@odradek/network/security/tls/load_material";
import {
  materialWarnings,
  validateMaterial,
} from "@odradek/network/security/tls/validation/validate";
import { systemPorts } from "@odradek/node/ports";
import type { TlsFindings } from "@odradek/operations/migrate/facts";

export async function readTlsFindings(node: NodeConfig): Promise<TlsFindings> {
  const errors = new Set<string>();
  const warnings: string[] = [];
  const { files, clock } = systemPorts();
  for (const use of nodeTls(node)) {
    try {
      const context = { ...use, settings: use.settings(node.config), nowMs: clock.now() };
      const material = await loadMaterial(context.settings, files);
      await validateMaterial(material, context);
      warnings.push(...(await materialWarnings(material, context)));
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      errors.add(error.message);
    }
  }
  return { errors: [...errors], warnings };
}
