// The allow-list of reports: the settings whose values may be shown. As in DescribeConfigs, the
// value of an unknown key counts as a secret.

import { keyOf } from "@odradek/base/texts/environment";
import { brokerDefinition, groupDefinition, topicDefinition } from "../catalogue.ts";

/** Properties of clients, Java and Log4j, and keys of the files that Strimzi generates. */
const PROPERTIES = new RegExp(
  "^(bootstrap\\.servers|security\\.protocol|sasl\\.mechanism|(client|group)\\.id|acks|" +
    "metadata\\.version|listeners\\.config|config\\.providers\\.[\\w-]+\\.class|" +
    "config\\.providers\\.[\\w-]+\\.param\\.(allowed\\.paths|allowlist\\.pattern)|" +
    "zookeeper\\.connect|ssl\\.(key|trust)store\\.filename|" +
    "java\\.security\\.auth\\.login\\.config|org\\.apache\\.kafka\\.sasl\\.oauthbearer\\." +
    "allowed\\.urls|rootLogger\\.level|logger\\.[\\w-]+\\.(name|level))$",
);

const VARIABLES = new RegExp(
  "^((KAFKA_KRAFT_)?CLUSTER_ID|KAFKA_LOG4J_(ROOT_LOGLEVEL|LOGGERS)|KAFKA_(VERSION|JMX_PORT)|" +
    "KAFKA_JMX_EXPORTER_ENABLED|NODE_EXTRA_CA_CERTS|PATH|HOME|LANG|TZ|ZONE|" +
    "STRIMZI_(\\w+_IMAGES?|\\w+_MS|NAMESPACE|FEATURE_GATES|LOG_LEVEL))$",
);

/** Whether the value of a property or of an environment variable is known to be no secret. */
export function isHarmlessSetting(name: string): boolean {
  if (VARIABLES.test(name)) return true;
  const key = name.startsWith("KAFKA_") ? keyOf(name) : name;
  const definition = brokerDefinition(key) ?? topicDefinition(key) ?? groupDefinition(key);
  return definition === undefined ? PROPERTIES.test(key) : !definition.sensitive;
}

/** Variables without a default, and references to config providers: they name a secret's source. */
const REFERENCE = /^\$\{[A-Za-z_][\w.]*\}$|^\$\([A-Z_]\w*\)$|^\$\{[a-z]+:[\w/][\w./*:-]*\}$/;

/** Whether a value discloses nothing, whatever its key is. */
export function isHarmlessValue(value: string): boolean {
  return /^(|true|false)$/.test(value) || REFERENCE.test(value);
}

/**
 * Whether a string has the form of a key or a variable. In a broken file, a line of a private key
 * or the second half of a password is parsed as a name.
 */
export function isSettingName(name: string): boolean {
  const isKey = /^[a-z][a-z0-9_-]*(\.[a-z0-9_-]+)+$/.test(name);
  const isVariable = /^[A-Z][A-Z0-9]*(_+[A-Z0-9]+)+$/.test(name);
  return (name.length <= 200 && (isKey || isVariable)) || isHarmlessSetting(name);
}
