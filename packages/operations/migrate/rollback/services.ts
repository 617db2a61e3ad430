// Names the services of Odradek's nodes that end with a rollback to Kafka.

import type { BrokerConfigName } from "@odradek/metadata/configs/catalogue";
import type { Finding } from "../../health/finding.ts";
import { type MigrationCode, migrationFinding } from "../codes.ts";
import type { MigrationFacts } from "../facts.ts";
import { effectiveConfigs } from "../nodes.ts";

interface Service extends Pick<Finding, "message" | "remedy"> {
  /** The service runs if a node sets this key to anything but `off` or an empty value. */
  readonly key: BrokerConfigName;
  readonly off?: string;
  readonly isOnByDefault?: true;
  /** Default: the warning `service-stops`. */
  readonly code?: MigrationCode;
}

const SERVICES: readonly Service[] = [
  {
    // It can start moves at any time, and a Kafka controller would not remove their throttles.
    key: "odradek.balancing.enable",
    off: "false",
    code: "balancing",
    message: "Continuous balancing is on",
    remedy: "Turn it off, and wait until its moves have completed",
  },
  {
    key: "odradek.backup.enable",
    off: "false",
    message: "Backups stop with the first Kafka broker",
    remedy: "Run `odradek backup create` first. A point can be restored only into Odradek",
  },
  {
    key: "odradek.schema.registry.listener",
    message: "The schema registry stops",
    remedy: "Move its clients to another registry that reads the topic _schemas",
  },
  {
    key: "odradek.console.listener",
    message: "The web console stops",
    remedy: "Use the `odradek` commands, or a console for Kafka",
  },
  {
    key: "odradek.metrics.listener",
    isOnByDefault: true,
    message: "The Prometheus metrics and HTTP health checks stop",
    remedy: "Monitor Kafka with JMX, and change the probes that use this listener",
  },
  {
    key: "odradek.audit.log.dir",
    message: "The audit log stops",
    remedy: "Enable Kafka's authorizer log",
  },
  {
    key: "odradek.fsync",
    off: "kafka",
    isOnByDefault: true,
    message: "Kafka acknowledges records that are not on disk",
    remedy: "Set log.flush.interval.messages or log.flush.interval.ms",
  },
];

export function serviceFindings({ nodes }: MigrationFacts): Finding[] {
  const configs = nodes
    .filter(({ software }) => software === "odradek")
    .map(({ details }) => effectiveConfigs(details));
  const isOn = ({ key, off, isOnByDefault }: Service): boolean =>
    configs
      .map((one) => one.get(key)?.trim().toLowerCase())
      .some((value) => (value === undefined ? isOnByDefault : value !== "" && value !== off));
  return SERVICES.filter(isOn).map(({ key, code = "service-stops", message, remedy }) =>
    migrationFinding(code, { message: `${message} (${key})`, remedy }),
  );
}
