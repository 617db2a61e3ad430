// Makes the broker of a node, and connects it to the node's threads.

import type { Uuid } from "@odradek/base";
import {
  Broker,
  checkpointIntervalMs,
  configuredCordons,
  ControllerLink,
  isOffline,
  type LogDirectory,
} from "@odradek/broker";
import type { ClusterImage } from "@odradek/metadata";
import { hasAuthorizer } from "@odradek/metadata/access/settings";
import { LiveConfig, type NodeConfig } from "@odradek/metadata/configs/mod";
import { flushingFeatures } from "@odradek/metadata/elections/flushing";
import { LOG_REPORTS_FEATURE } from "@odradek/metadata/elections/reporting";
import { compactionFeatures } from "@odradek/metadata/extensions/former_compaction";
import { minIsrFeature } from "@odradek/metadata/redundancy";
import { storeFeatures } from "@odradek/metadata/tiering/registered_store";
import type { NodeParts, NodeThreads } from "./parts.ts";

/** The security protocols; the index is their number in registrations. */
const PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

export function makeBroker(parts: NodeParts & { readonly threads: NodeThreads }): Broker {
  const { node, prepared, ports, threads, progress, brokerEpoch, standstill, halted } = parts;
  const { clusterId, incarnationId, places, opened } = prepared;
  const { clock, files, random } = ports;
  const { config, nodeId } = node;
  return new Broker({
    nodeId,
    clusterId,
    incarnationId,
    rack: node.rack,
    configFeatures: [
      ...storeFeatures(config),
      ...compactionFeatures(config),
      ...flushingFeatures(config),
      LOG_REPORTS_FEATURE,
      minIsrFeature(config),
    ],
    listeners: places.advertised.map(({ name, host, port, protocol }) => ({
      name,
      host,
      port,
      securityProtocol: PROTOCOLS.indexOf(protocol),
    })),
    cordoned: cordonedOf(node, opened.logs),
    directoryIds: opened.logs.filter((one) => !isOffline(one)).map(({ id }) => id),
    previousBrokerEpoch: opened.previousBrokerEpoch,
    heartbeatMs: config.value("broker.heartbeat.interval.ms"),
    registrationTimeoutMs: config.value("initial.broker.registration.timeout.ms"),
    sessionMs: config.value("broker.session.timeout.ms"),
    controller: new ControllerLink({
      clock,
      connect: () => threads.connectController(),
      clientId: `broker-${nodeId}`,
      timeoutMs: config.value("request.timeout.ms"),
    }),
    appliedEndOffset: () => progress.lowest,
    standstill,
    registered: (epoch) => (brokerEpoch.value = epoch),
    sessionRenewed: (endMs) => (brokerEpoch.sessionEndMs = endMs),
    clock,
    logger: parts.logger,
    reactors: threads.reactors,
    places: places.brokers,
    directories: opened.logs,
    files,
    random,
    checkpointMs: checkpointIntervalMs(config),
    directoryFailureMs: config.value("log.dir.failure.timeout.ms"),
    halted,
    deleteDelayMs: config.value("log.segment.delete.delay.ms"),
    controlledShutdown: config.value("controlled.shutdown.enable"),
    checksAccess: hasAuthorizer(config),
  });
}

/** The ids of cordoned log directories, which may change while the node runs. */
function cordonedOf(
  node: NodeConfig,
  logs: readonly LogDirectory[],
): (image: ClusterImage) => readonly Uuid[] {
  const live = new LiveConfig(node.config, node.nodeId);
  return (image) => {
    live.follow(image);
    return configuredCordons(live.current, logs);
  };
}
