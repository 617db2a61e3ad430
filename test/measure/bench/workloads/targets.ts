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
import { odradek } from "./command.ts";
import type { WorkloadBenchOptions } from "./options.ts";
import { PREFIX, type Target } from "./scenario.ts";

/** The test certificate names only loopback. Its chain is still verified. */
const ANY_HOST_NAME = "ssl.endpoint.identification.algorithm=";
/** The members of a group join in one rebalance, which shortens the setup of each run. */
const COMMON_CONFIG = ["group.initial.rebalance.delay.ms=300"];
const SPREAD = "odradek.reactor.balancing.enable=false";

const SECURITY = { caFile: pemFile("ca"), user: "alice", password: USERS.alice };
const OPERATIONS = {
  "--topic": ["Read", "Write"],
  "--group": ["Read"],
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
  const add = async (
    kind: Target["kind"],
    name: string,
    start: () => Promise<Subject>,
  ): Promise<void> => {
    signal.throwIfAborted();
    console.error(`starting ${name}`);
    const subject = cleanup.adopt(await start(), (started) => started.end());
    if (isSecure) await createAcls(subject, signal);
    const servers = serversOf(subject.addresses, isSecure ? SECURE_LISTENERS.SASL_SSL : 0);
    targets.push({ ...subject, kind, name, servers, security: isSecure ? SECURITY : undefined });
  };
  const own = (reactors: number, placement: string) => () =>
    startSubject({
      nodes,
      isSecure,
      config: [...config, `odradek.reactors=${reactors}`, placement],
    });
  const nameOf = (reactors: number): string =>
    reactors === 1 ? "1 reactor" : `${reactors} reactors`;
  for (const reactors of options.reactors) {
    await add("balanced", nameOf(reactors), own(reactors, LAZY_REACTORS));
  }
  for (const reactors of options.spread) {
    await add("spread", `${nameOf(reactors)} (spread)`, own(reactors, SPREAD));
  }
  if (IS_KAFKA_SELECTED) {
    await add("kafka", `Kafka ${await kafkaVersion()}`, () =>
      kafkaSubject(nodes, { isSecure, config }),
    );
  } else console.error("Measuring Odradek alone: set KAFKA_VERSION or KAFKA_HOME to compare");
  return targets;
}

/** The anonymous user of the PLAINTEXT listener is a super user; alice is not. */
async function createAcls({ addresses }: Subject, signal: AbortSignal): Promise<void> {
  for (const [resource, operations] of Object.entries(OPERATIONS)) {
    const args = [
      ...["acls", "--bootstrap-server", serversOf(addresses).join()],
      ...["--add", "--allow-principal", `User:${SECURITY.user}`],
      ...["--resource-pattern-type", "prefixed", resource, PREFIX],
      ...operations.flatMap((operation) => ["--operation", operation]),
    ];
    await odradek(args, signal);
  }
}

function serversOf(addresses: readonly Address[], portOffset = 0): string[] {
  return addresses.map(({ host, port }) => `${host}:${port + portOffset}`);
}
