// Warnings about client properties that a workload does not apply. Without them, a result would be
// attributed to settings that had no effect.

import { editDistance } from "@odradek/base/texts/edit_distance";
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
  "metadata.cluster.check.enable",
  "metadata.max.age.ms",
  "request.timeout.ms",
  "security.protocol",
];
const SET_BY_WORKLOAD: readonly string[] = ["compression.type", "linger.ms"];
const CONNECTION_PROPERTY = /^(?:config\.providers|odradek\.allow\.placeholder\.credentials$)/;
const DOTTED_NAME = /^[a-z]{1,24}(?:\.[a-z]{1,24}){1,8}$/;
const UNSUPPORTED = `besides ssl.* and sasl.*, perf workload applies only ${APPLIED.join(", ")}`;

/** The warnings contain no values, which may be secrets. */
export function ignoredPropertyWarnings(properties: ReadonlyMap<string, string>): string[] {
  const namesByCause = new Map<string, string[]>();
  for (const name of properties.keys()) {
    const cause = causeOf(name, properties);
    if (cause === undefined) continue;
    namesByCause.getOrInsert(cause, []).push(name);
  }
  return [...namesByCause].map(([cause, names]) => {
    const listed = names.filter((name) => properties.get(name) !== "" && isPrintable(name));
    const hidden = names.length - listed.length;
    if (hidden > 0) listed.push(`${hidden} unrecognized ${hidden === 1 ? "entry" : "entries"}`);
    return `WARNING: ignoring ${listed.join(", ")}: ${cause}.`;
  });
}

/** The parser makes a name of any stray line, such as part of a private key. */
function isPrintable(name: string): boolean {
  if (DOTTED_NAME.test(name)) return true;
  const isNear = (known: string): boolean =>
    Math.abs(name.length - known.length) <= 1 && editDistance(name.toLowerCase(), known) <= 1;
  return [...APPLIED, ...SET_BY_WORKLOAD].some(isNear);
}

/** Undefined if the property applies, or if `connection` has reported it already. */
function causeOf(name: string, properties: ReadonlyMap<string, string>): string | undefined {
  if (SET_BY_WORKLOAD.includes(name)) return "--workload determines linger time and compression";
  if (name === "enable.idempotence" && properties.get(name) === "true") {
    return /^[01]$/.test(properties.get("acks") ?? "") ? "acks must be all" : undefined;
  }
  if (APPLIED.includes(name) || CONNECTION_PROPERTY.test(name)) return undefined;
  if (misspeltProperties([name]).length > 0) return undefined;
  if (!/^(?:ssl|sasl)\./.test(name)) return UNSUPPORTED;
  const protocol = (properties.get("security.protocol") ?? "").toUpperCase();
  const needed = name.startsWith("ssl.") ? "SSL" : "SASL_PLAINTEXT";
  const isUsed = protocol.includes(name.startsWith("ssl.") ? "SSL" : "SASL");
  return isUsed ? undefined : `security.protocol is not ${needed} or SASL_SSL`;
}
