// Finds keys that could hold state in the metadata without a row in the table of extension state,
// and therefore without a rollback rule.

import { BROKER_CONFIGS, GROUP_CONFIGS, TOPIC_CONFIGS } from "@odradek/metadata/configs/mod";
import { kindOf } from "@odradek/metadata/extensions/keys";
import { type Source, withoutComments } from "./sources.ts";

const TABLE = "packages/metadata/extensions/table.ts";
const CHECKED = /^packages\/(broker|controller|metadata)\//;
const EXEMPT = /_test\.ts$|\/testing\/|^packages\/metadata\/extensions\/(table|listing)\.ts$/;
/** A whole string, or the start of a template. */
const KEY = /["`](odradek\.[\w.-]+)(?:["`]|\$\{)/g;

/** Feature names, and keys that DescribeConfigs computes. */
const NOT_STORED = [
  "odradek.extensions",
  "odradek.tiered.store",
  "odradek.backup.store",
  "odradek.backup.version",
  "odradek.default.compaction",
  "odradek.flushing",
  "odradek.flushed",
  "odradek.log.reports",
  "odradek.min.insync.replicas",
  "odradek.principals",
  "odradek.extension.role.fenced",
  "odradek.extension.role.upstream",
];

export function checkExtensionKeys(all: readonly Source[]): string[] {
  const known = [
    ...NOT_STORED,
    ...Object.keys(BROKER_CONFIGS),
    ...Object.keys(TOPIC_CONFIGS).filter((key) => kindOf("topic", key)),
    ...Object.keys(GROUP_CONFIGS).filter((key) => kindOf("group", key)),
  ];
  const isKnown = (key: string): boolean =>
    known.some((one) => one === key || one.startsWith(key.endsWith(".") ? key : `${key}.`));
  return all
    .filter(({ path }) => CHECKED.test(path) && !EXEMPT.test(path))
    .flatMap(({ path, text }) =>
      Array.from(withoutComments(text).matchAll(KEY), ([, key = ""]) => key)
        .filter((key) => !isKnown(key))
        .map((key) => `${path}: declare ${key} in ${TABLE}, and take the key from there`),
    );
}
