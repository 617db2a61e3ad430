// A pod as Strimzi's operator makes it, in a folder: the scripts of the image, what is mounted
// beside them, and the variables that Kubernetes sets. Ports are free ones, and paths lie in it.

import { spawn } from "node:child_process";
import { cp, mkdir, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePorts } from "../harness/ports.ts";
import { LAUNCHER } from "../harness/processes.ts";
import { NAMESPACE, TOKEN } from "./api_server.ts";

const REPOSITORY = fileURLToPath(new URL("../../", import.meta.url));
const CLASSES = "org.apache.kafka.common.config.provider";
/** The metadata version of a new cluster. */
export const RELEASE = "4.2-IV1";
export const CLUSTER_ID = "kV9sQ2bXTgKp1WmZ3yR7uA";
const LOGGING = [
  "rootLogger.level = INFO",
  "logger.requestlogger.name = kafka.request.logger",
  "logger.requestlogger.level = WARN",
];

/** The listeners' ports, and the state ports for the operator and probes. */
const PORTS = ["quorum", "brokers", "clients", "logins", "state", "local"] as const;

export interface Pod {
  readonly folder: string;
  readonly ports: Readonly<Record<(typeof PORTS)[number], number>>;
  readonly environment: Readonly<Record<string, string>>;
}

export async function makePod(
  folder: string,
  {
    apiPort,
    authority,
  }: {
    readonly apiPort: number;
    /** PEM file of the CA that signed the certificate of the API server. */
    readonly authority: string;
  },
): Promise<Pod> {
  const first = await freePorts(PORTS.length);
  const ports = Object.fromEntries(PORTS.map((name, i) => [name, first + i])) as Pod["ports"];
  const pod = {
    folder,
    ports,
    environment: {
      KUBERNETES_SERVICE_HOST: "127.0.0.1",
      KUBERNETES_SERVICE_PORT: String(apiPort),
      KUBERNETES_CERTS_CA_FILE: authority,
      KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN: join(folder, "token"),
      ZONE: "zone-a",
      // Beside a service that is called kafka.
      KAFKA_SERVICE_HOST: "10.0.0.1",
      KAFKA_SERVICE_PORT: "9092",
      KAFKA_PORT: "tcp://10.0.0.1:9092",
      KAFKA_PORT_9092_TCP: "tcp://10.0.0.1:9092",
      KAFKA_PORT_9092_TCP_ADDR: "10.0.0.1",
      // Set by the operator.
      KAFKA_JMX_EXPORTER_ENABLED: "false",
      KAFKA_CLUSTER_NAME: "my-cluster",
    },
  };
  const home = join(folder, "opt/kafka");
  await cp(join(REPOSITORY, "docker/strimzi"), home, { recursive: true });
  await mkdir(join(home, "bin"));
  await symlink(LAUNCHER, join(home, "bin/odradek"));
  const mounted = {
    "token": TOKEN,
    "opt/kafka/init/rack.id": "zone-a\n",
    "opt/kafka/custom-config/cluster.id": CLUSTER_ID,
    "opt/kafka/custom-config/metadata.version": RELEASE,
    "opt/kafka/custom-config/log4j2.properties": LOGGING.join("\n"),
    "opt/kafka/custom-config/server.config": settingsOf(pod).join("\n"),
  };
  for (const [path, text] of Object.entries(mounted)) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), text);
  }
  return pod;
}

/** What stands in `spec.kafka.config`. */
const OWN = [
  "metric.reporters=org.apache.kafka.common.metrics.JmxReporter",
  "auto.create.topics.enable=false",
  "default.replication.factor=1",
  "inter.broker.protocol.version=3.9",
  "log.cleaner.io.buffer.load.factor=0.90",
  "log.retention.hours=24",
  "min.insync.replicas=1",
  "offsets.topic.replication.factor=1",
  "transaction.state.log.min.isr=1",
];

/** As the operator writes them for a node with both roles, with TLS between nodes. */
export function settingsOf({ folder, ports }: Pick<Pod, "folder" | "ports">): string[] {
  const home = `${folder}/opt/kafka`;
  const secret = (name: string, key: string) => `\${strimzisecrets:${NAMESPACE}/${name}:${key}}`;
  const own = (listener: string) => [
    `listener.name.${listener}.ssl.keystore.certificate.chain=${secret("pod-0", "pod-0.crt")}`,
    `listener.name.${listener}.ssl.keystore.key=${secret("pod-0", "pod-0.key")}`,
    `listener.name.${listener}.ssl.keystore.type=PEM`,
  ];
  const between = (listener: string) => [
    `listener.name.${listener}.ssl.truststore.certificates=${secret("trust", "*.crt")}`,
    `listener.name.${listener}.ssl.truststore.type=PEM`,
    ...own(listener),
    `listener.name.${listener}.ssl.client.auth=required`,
  ];
  const addresses = [
    `CONTROLPLANE-9090://127.0.0.1:${ports.quorum}`,
    `REPLICATION-9091://127.0.0.1:${ports.brokers}`,
    `TLS-9093://127.0.0.1:${ports.clients}`,
    `PLAIN-9092://127.0.0.1:${ports.logins}`,
  ];
  return [
    "node.id=0",
    `broker.rack=\${strimzidir:${home}/init:rack.id}`,
    "process.roles=broker,controller",
    "controller.listener.names=CONTROLPLANE-9090",
    `controller.quorum.voters=0@127.0.0.1:${ports.quorum}`,
    `metadata.log.dir=${folder}/var/lib/kafka/data-0/kafka-log0`,
    `log.dirs=${folder}/var/lib/kafka/data-0/kafka-log0`,
    ...between("controlplane-9090"),
    ...between("replication-9091"),
    ...own("tls-9093"),
    "listener.security.protocol.map=CONTROLPLANE-9090:SSL,REPLICATION-9091:SSL,TLS-9093:SSL," +
      "PLAIN-9092:SASL_PLAINTEXT",
    `listeners=${addresses}`,
    "inter.broker.listener.name=REPLICATION-9091",
    `advertised.listeners=${addresses}`,
    "listener.name.plain-9092.scram-sha-512.sasl.jaas.config=" +
      "org.apache.kafka.common.security.scram.ScramLoginModule required;",
    "listener.name.plain-9092.sasl.enabled.mechanisms=SCRAM-SHA-512",
    "listener.name.plain-9092.max.connections=100",
    "sasl.enabled.mechanisms=",
    "ssl.endpoint.identification.algorithm=HTTPS",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:CN=server,O=Odradek;User:ANONYMOUS",
    ...providersOf(home),
    ...OWN,
  ];
}

function providersOf(home: string): string[] {
  return [
    "config.providers=strimzienv,strimzisecrets,strimzifile,strimzidir",
    `config.providers.strimzienv.class=${CLASSES}.EnvVarConfigProvider`,
    "config.providers.strimzienv.param.allowlist.pattern=.*",
    "config.providers.strimzisecrets.class=io.strimzi.kafka.KubernetesSecretConfigProvider",
    `config.providers.strimzifile.class=${CLASSES}.FileConfigProvider`,
    `config.providers.strimzifile.param.allowed.paths=${home}`,
    `config.providers.strimzidir.class=${CLASSES}.DirectoryConfigProvider`,
    `config.providers.strimzidir.param.allowed.paths=${home}`,
  ];
}

/** What starts the pod's container, with ports of its own. */
export function commandOf({ folder, ports }: Pod): string[] {
  const addresses = `localhost:${ports.local},0.0.0.0:${ports.state}`;
  const more = ["--override", `odradek.state.listener=${addresses}`];
  const metrics = ["--override", "odradek.metrics.listener="];
  return [join(folder, "opt/kafka/kafka_run.sh"), ...more, ...metrics];
}

/** What a probe says, and its exit status. */
export function probe(
  { folder, ports }: Pod,
  name: "liveness" | "readiness",
): Promise<{ readonly status: number | null; readonly said: string }> {
  const child = spawn(join(folder, `opt/kafka/kafka_${name}.sh`), [String(ports.local)]);
  let said = "";
  child.stdout.on("data", (part: Buffer) => (said += part.toString()));
  return new Promise((resolve) => child.once("close", (status) => resolve({ status, said })));
}
