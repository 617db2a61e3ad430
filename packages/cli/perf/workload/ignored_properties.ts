// Warnings about client properties that a workload does not apply. Without them, a result would be
// attributed to settings that had no effect.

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
];
const SET_BY_WORKLOAD: readonly string[] = ["compression.type", "linger.ms"];
/** The connection validates these. */
const CONNECTION_PREFIX = /^(?:(?:ssl|sasl|security)\.|config\.providers)/;

/** The warnings contain no values, which may be secrets. */
export function ignoredPropertyWarnings(names: Iterable<string>): string[] {
  return [...names].flatMap((name) => {
    if (APPLIED.includes(name) || CONNECTION_PREFIX.test(name)) return [];
    const cause = SET_BY_WORKLOAD.includes(name)
      ? "each workload sets it; choose another with --workload"
      : `besides TLS and SASL, perf workload applies only ${APPLIED.join(", ")}`;
    return [`WARNING: property ${name} has no effect: ${cause}.`];
  });
}
