// Starts the clusters of a comparison, all with the same security and on the same network.

import type { Address } from "@odradek/base";
import { OwnHosts } from "../../../harness/faults/hosts.ts";
import { IS_KAFKA_SELECTED, kafkaVersion } from "../../../harness/java/kafka.ts";
import { LAZY_REACTORS } from "../../../harness/processes.ts";
import {
  pemFile,
  REPLICATION_OVER_TLS,
  SECURE_LISTENERS,
  USERS,
} from "../../../harness/security.ts";
import { kafkaSubject, startSubject, type Subject } from "../subjects.ts";
import { odradek, type Target } from "./driver.ts";
import type { WorkloadBenchOptions } from "./options.ts";

/** The test certificate names only loopback. Its chain is still verified. */
const ANY_HOST_NAME = "ssl.endpoint.identification.algorithm=";
/** The members of a group join in one rebalance, which shortens the setup of each run. */
const COMMON_CONFIG = ["group.initial.rebalance.delay.ms=300"];

const CLIENT_PROPERTIES = [
  "security.protocol=SASL_SSL",
  "ssl.truststore.type=PEM",
  `ssl.truststore.location=${pemFile("ca")}`,
  ANY_HOST_NAME,
  "sasl.mechanism=PLAIN",
  "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required " +
    `username="alice" password="${USERS.alice}";`,
];
const OPERATIONS = {
  "--topic": ["Create", "Delete", "Read", "Write"],
  "--group": ["Delete", "Read"],
  "--transactional-id": ["Write"],
};

/** Kafka is the last target. Disposing `cleanup` stops all of them. */
export async function startTargets(
  options: WorkloadBenchOptions,
  cleanup: AsyncDisposableStack,
  signal: AbortSignal,
): Promise<Target[]> {
  const { isSecure } = options;
  const hosts = options.isVeth ? cleanup.use(await OwnHosts.make(options.nodes)) : undefined;
  const nodes = hosts?.nodeSpecs ?? options.nodes;
  const config = [...COMMON_CONFIG, ...(isSecure ? [...REPLICATION_OVER_TLS, ANY_HOST_NAME] : [])];
  const targets: Target[] = [];
  const add = async (name: string, start: () => Promise<Subject>): Promise<void> => {
    signal.throwIfAborted();
    console.error(`starting ${name}`);
    const subject = cleanup.adopt(await start(), (started) => started.end());
    if (isSecure) await createAcls(subject, signal);
    const clientFlags = isSecure ? secureFlags(subject) : bootstrapFlags(subject.addresses);
    targets.push({ ...subject, name, clientFlags });
  };
  for (const reactors of options.reactors) {
    const threads = [`odradek.reactors=${reactors}`, LAZY_REACTORS];
    const own = { nodes, isSecure, config: [...config, ...threads] };
    await add(reactors === 1 ? "1 reactor" : `${reactors} reactors`, () => startSubject(own));
  }
  if (IS_KAFKA_SELECTED) {
    await add(`Kafka ${await kafkaVersion()}`, () => kafkaSubject(nodes, { isSecure, config }));
  } else console.error("Measuring Odradek alone: set KAFKA_VERSION or KAFKA_HOME to compare");
  return targets;
}

/** The anonymous user of the PLAINTEXT listener is a super user; alice is not. */
async function createAcls({ addresses }: Subject, signal: AbortSignal): Promise<void> {
  for (const [resource, operations] of Object.entries(OPERATIONS)) {
    const args = [
      ...["acls", ...bootstrapFlags(addresses), "--add", "--allow-principal", "User:alice"],
      ...["--resource-pattern-type", "prefixed", resource, "odradek-perf-"],
      ...operations.flatMap((operation) => ["--operation", operation]),
    ];
    await odradek(args, signal);
  }
}

function secureFlags({ addresses }: Subject): string[] {
  return [
    ...bootstrapFlags(addresses, SECURE_LISTENERS.SASL_SSL),
    ...CLIENT_PROPERTIES.flatMap((property) => ["--command-property", property]),
  ];
}

function bootstrapFlags(addresses: readonly Address[], portOffset = 0): string[] {
  const servers = addresses.map(({ host, port }) => `${host}:${port + portOffset}`);
  return ["--bootstrap-server", servers.join()];
}
