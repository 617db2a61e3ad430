// Values of the metadata log as tools show them.

import { CONFIG_RESOURCE } from "../../image.ts";
import { brokerDefinition } from "../catalogue.ts";
import { HIDDEN } from "../parse.ts";

/**
 * Returns a value unless it is secret, which an unknown broker key's value may be.
 * `type`: one of {@link CONFIG_RESOURCE}.
 */
export function shownValue(type: number, name: string, value: string): string {
  return isSecretConfig(type, name) ? HIDDEN : value;
}

export function isSecretConfig(type: number, name: string): boolean {
  return type === CONFIG_RESOURCE.broker && (brokerDefinition(name)?.sensitive ?? true);
}
