// The levels of the feature metadata.version, which also identify the release of a node.

/** Kafka's names of the levels from 7 on, the oldest that is supported. */
const METADATA_VERSION_NAMES = [
  ..."3.3-IV3 3.4-IV0 3.5-IV0 3.5-IV1 3.5-IV2 3.6-IV0 3.6-IV1 3.6-IV2".split(" "),
  ..."3.7-IV0 3.7-IV1 3.7-IV2 3.7-IV3 3.7-IV4 3.8-IV0 3.9-IV0".split(" "),
  ..."4.0-IV0 4.0-IV1 4.0-IV2 4.0-IV3 4.1-IV0 4.1-IV1 4.2-IV0 4.2-IV1".split(" "),
  ..."4.3-IV0 4.4-IV0 4.4-IV1 4.4-IV2".split(" "),
];
const OLDEST_METADATA_VERSION = 7;

/** The names of metadata versions, by level. */
export const METADATA_VERSIONS: ReadonlyMap<number, string> = new Map(
  METADATA_VERSION_NAMES.map((name, i) => [OLDEST_METADATA_VERSION + i, name]),
);
