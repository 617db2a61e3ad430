// Configuration: every key of brokers, topics and groups as typed tables, and the pure reading of a
// node's configuration from properties, environment and command line.

export * from "./altering/alterations.ts";
export * from "./altering/broker_settings.ts";
export * from "./altering/client_metrics_settings.ts";
export * from "./altering/group_settings.ts";
export * from "./altering/logger_settings.ts";
export * from "./altering/new_values.ts";
export * from "./altering/resources.ts";
export * from "./catalogue.ts";
export { problemOfPasswordKey } from "./credentials/checks.ts";
export type {
  ConfigDefinition,
  ConfigType,
  ConfigValue,
  Importance,
  Scope,
} from "./definition.ts";
export * from "./describe.ts";
export * from "./describing/describe_resources.ts";
export * from "./live_config.ts";
export * from "./node/connection_limits.ts";
export * from "./node/cordoned.ts";
export * from "./node/endpoints.ts";
export * from "./node/http/http_listener.ts";
export * from "./node/ignored_dynamic.ts";
export type { ListenerConfig, SecurityProtocol } from "./node/listeners.ts";
export type { FsyncPolicy, Logging, LogLevel, MetricsListener } from "./node/own_settings.ts";
export type { QuorumConfig } from "./node/quorum.ts";
export type { Roles } from "./node/roles.ts";
export { setupLimits } from "./node/setup_limits.ts";
export * from "./node_config.ts";
export { HIDDEN, parseConfig, type ParsedConfig, textOf } from "./parse.ts";
export { referencePage } from "./reference.ts";
export { isRefusedWhenSet } from "./resolve.ts";
export * from "./resolved_config.ts";
export * from "./security/jaas.ts";
export * from "./security/sasl.ts";
export * from "./sources/java_properties.ts";
export * from "./sources/look_up.ts";
export {
  type NodeConfigSources,
  providersOf,
  resourcesOf,
  withReferenced,
} from "./sources/node_sources.ts";
export {
  type AlteredKey,
  isTlsKey,
  type TlsChange,
  withAlteredTls,
} from "./security/altered_tls.ts";
export type { PrincipalMapping } from "./security/mapping_rules.ts";
export * from "./security/node_routes.ts";
export * from "./security/node_tls.ts";
export { followPlainUsers, readUsableLogins } from "./security/stored_settings.ts";
export * from "./security/tls.ts";
export { shownValue } from "./describing/shown_value.ts";
export * from "./topic_config.ts";
export * from "./node/http/console.ts";
export { readRegistryListener } from "./node/http/registry.ts";
