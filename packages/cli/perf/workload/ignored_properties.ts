// Warnings about client properties that a workload does not apply. Without them, a result would be
// attributed to settings that had no effect.

import { misspeltProperties } from "@odradek/metadata/configs/security/misspelt_properties";

/** Read by `connection` and `producerSettings`. */
const APPLIED: readonly string[] = [
  "acks",
  "batch.size",
  "bootstrap.servers",
  "buffer.memory",
  "client.id",
  "default.api.timeout.ms",
  "delivery.timeout.ms",
  "enable.idempotence",
  "max.block.ms",
  "metadata.max.age.ms",
  "request.timeout.ms",
  "security.protocol",
];
const SET_BY_WORKLOAD: readonly string[] = ["compression.type", "linger.ms"];
const CONNECTION_PROPERTY = /^(?:config\.providers|odradek\.allow\.placeholder\.credentials$)/;
/** The parser makes a name of any stray line, such as part of a key. Only these are printed. */
const PRINTABLE_NAME = /^[a-z]{1,24}(?:\.[a-z]{1,24}){1,8}$/;
const UNSUPPORTED = `besides ssl.* and sasl.*, perf workload applies only ${APPLIED.join(", ")}`;

/** The warnings contain no values, which may be secrets. */
export function ignoredPropertyWarnings(properties: ReadonlyMap<string, string>): string[] {
  const warnings: string[] = [];
  let unprintable = 0;
  for (const [name, value] of properties) {
    const cause = causeOf(name, properties);
    if (cause === undefined) continue;
    if (!PRINTABLE_NAME.test(name) || value === "") unprintable++;
    else warnings.push(`WARNING: property ${name} has no effect: ${cause}.`);
  }
  if (unprintable === 0) return warnings;
  const count = `${unprintable} unrecognized ${unprintable === 1 ? "property" : "properties"}`;
  return [...warnings, `WARNING: ignoring ${count}: ${UNSUPPORTED}.`];
}

/** Undefined if the property applies, or if `connection` has reported it already. */
function causeOf(name: string, properties: ReadonlyMap<string, string>): string | undefined {
  if (SET_BY_WORKLOAD.includes(name)) return "each workload sets it; choose one with --workload";
  if (name === "enable.idempotence" && properties.get(name) === "true") {
    return /^[01]$/.test(properties.get("acks") ?? "") ? "it requires acks=all" : undefined;
  }
  if (APPLIED.includes(name) || CONNECTION_PROPERTY.test(name)) return undefined;
  if (misspeltProperties([name]).length > 0) return undefined;
  if (!/^(?:ssl|sasl)\./.test(name)) return UNSUPPORTED;
  const protocol = (properties.get("security.protocol") ?? "").toUpperCase();
  const needed = name.startsWith("ssl.") ? "SSL" : "SASL_PLAINTEXT";
  const isUsed = protocol.includes(name.startsWith("ssl.") ? "SSL" : "SASL");
  return isUsed ? undefined : `it requires security.protocol=${needed} or SASL_SSL`;
}
