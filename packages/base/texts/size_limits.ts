// Size limits of the files that users provide; docs/reference/size_limits.md lists them.

const MIB = 1024 * 1024;

/** Properties, JAAS, PEM, password and token files. A bundle of all public CAs is a tenth of it. */
export const CONFIG_FILE_BYTES_MAX = 4 * MIB;

/** JSON and CSV files that list partitions: enough for an indented plan of 250,000. */
export const PARTITION_FILE_BYTES_MAX = 64 * MIB;

/** A file of `odradek apply`: enough for an export of 100,000 topics. */
export const MANIFEST_BYTES_MAX = 16 * MIB;

/** Keys whose values a node sends when it registers. */
export const SENT_KEYS = new Set([
  "broker.rack",
  "cluster.id",
  "listeners",
  "advertised.listeners",
]);

/** The limit of those values: the longest string of the protocol. */
export const SENT_BYTES_MAX = 32_767;

/**
 * A size in a message.
 *
 * @example
 * sizeText(4194304) // "4194304 bytes (4 MiB)"
 */
export function sizeText(bytes: number): string {
  return bytes >= MIB && bytes % MIB === 0
    ? `${bytes} bytes (${bytes / MIB} MiB)`
    : `${bytes} bytes`;
}

/** Why something of a known size is rejected. */
export function excessText(bytes: number, bytesMax: number): string {
  return `it has ${bytes} bytes, and the limit is ${sizeText(bytesMax)}`;
}
